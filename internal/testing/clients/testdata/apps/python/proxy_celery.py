"""Celery with the proxy as its broker and result backend. See proxy_test.go for the protocol."""
import json
import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import kombu
import redis

import proxied

os.environ["CELERY_BROKER_URL"] = os.environ["CELERY_RESULT_BACKEND"] = sys.argv[1]
import tasks

# Other copies of this program use the same queues and channels. Only the name of the worker differs.
WORKER = f"celery@copy{os.getpid()}"
heard = set()


def listen():
    """Collects the senders of heartbeats and other events, as a monitor such as Flower does."""
    while True:
        try:
            with redis.Redis.from_url(sys.argv[1]).pubsub(ignore_subscribe_messages=True) as events:
                events.psubscribe("/*.celeryev/*")
                for event in events.listen():
                    heard.add(json.loads(event["data"])["headers"]["hostname"])
        except (redis.ConnectionError, redis.TimeoutError) as error:
            print("subscribing again:", repr(error), file=sys.stderr)


def worker_answers():
    with tasks.app.connection_for_write() as connection:
        replies = tasks.app.control.ping(timeout=2, limit=1, connection=connection)
    assert all(WORKER in reply for reply in replies), replies
    return replies


def run_jobs():
    proxied.until(worker_answers)  # it may drop a job until it has reconnected
    tasks.run_round()
    names = {tasks.worker_name.delay().get(tasks.TIMEOUT) for _ in range(4)}
    assert names == {WORKER}, names


def run_round():
    # Each thread has its own subscriber for results. An idle one that a change of owner has closed can miss a result.
    with ThreadPoolExecutor(1) as thread:
        thread.submit(run_jobs).result()


def store(number):
    return tasks.add.apply_async((number, 1), queue="backlog").id


threading.Thread(target=listen, daemon=True).start()
worker = proxied.start_worker("celery", "-A", "tasks", "worker", "--concurrency", "1", "--hostname", WORKER)
try:
    stored = proxied.drive(run_round, store, (redis.ConnectionError, redis.TimeoutError, kombu.exceptions.OperationalError))
    proxied.until(lambda: tasks.app.control.add_consumer("backlog", reply=True, limit=1))
    for number, task in stored.items():
        result = tasks.app.AsyncResult(task)
        proxied.until(result.ready)
        assert result.result == number + 1, (number, result.result)
    proxied.until(lambda: heard)
    assert heard == {WORKER}, heard
finally:
    worker.terminate()
assert worker.wait() == 0
