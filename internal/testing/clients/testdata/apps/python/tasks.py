"""Celery with one node as its broker and result backend. See app_process_test.go for the protocol."""
import os
import select
import subprocess
import sys
import time

from celery import Celery, chord

if __name__ == "__main__":  # the worker imports this module and inherits the environment
    os.environ["CELERY_BROKER_URL"] = os.environ["CELERY_RESULT_BACKEND"] = f"redis://{sys.argv[1]}/0"
app = Celery("tasks")
TIMEOUT = 90


@app.task
def add(a, b):
    return a + b


@app.task
def total(values):
    return sum(values)


@app.task
def clock():
    return time.time()


@app.task(bind=True)
def worker_name(self):
    return self.request.hostname


@app.task(bind=True, acks_late=True)
def flaky(self):
    if self.request.retries < 2:
        raise self.retry(countdown=0)
    return self.request.retries


@app.task(throws=(ValueError,))
def broken():
    raise ValueError("broken")


def run_round():
    due = time.time() + 0.2
    delayed = clock.apply_async(countdown=0.2)
    assert (add.s(1, 2) | add.s(4))().get(TIMEOUT) == 7
    assert chord(add.s(i, i) for i in range(10))(total.s()).get(TIMEOUT) == 90
    assert flaky.delay().get(TIMEOUT) == 2
    assert repr(broken.delay().get(TIMEOUT, propagate=False)) == "ValueError('broken')"
    assert delayed.get(TIMEOUT) >= due - 0.01  # Celery converts between clocks


if __name__ == "__main__":
    command = [sys.executable, "-B", "-m", "celery", "-A", "tasks", "worker", "--concurrency", "2"]
    worker = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=sys.stderr)
    try:
        while not select.select([sys.stdin], [], [], 0)[0]:
            run_round()
            print("round", flush=True)
        assert app.control.ping(timeout=TIMEOUT, limit=1)
    finally:
        worker.terminate()
    assert worker.wait() == 0
