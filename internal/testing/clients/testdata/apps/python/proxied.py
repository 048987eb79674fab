"""The protocol of proxy_test.go, for the applications in Python."""
import itertools
import subprocess
import sys
import threading
import time

TIMEOUT = 90


def say(word):
    sys.stdout.write(word + "\n")
    sys.stdout.flush()


def until(done):
    deadline = time.monotonic() + TIMEOUT
    while not done():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.02)


def start_worker(*args):
    return subprocess.Popen([sys.executable, "-B", "-m", *args], stdin=subprocess.DEVNULL, stdout=sys.stderr)


def drive(run_round, store, disconnects):
    """Runs until standard input closes. Returns what store returned, by number, for each call that was acknowledged."""
    stored, ended = {}, threading.Event()
    failures = []

    def produce():
        for number in itertools.count():
            if ended.wait(0.4):
                return
            try:
                stored[number] = store(number)
                say("stored")
            except disconnects as error:
                print("not acknowledged:", repr(error), file=sys.stderr)
            except Exception as error:
                failures.append(error)
                raise

    run_round()
    say("round")
    producer = threading.Thread(target=produce, daemon=True)
    producer.start()
    for _ in sys.stdin:
        run_round()
        say("round")
    ended.set()
    producer.join()
    assert not failures, failures
    return stored
