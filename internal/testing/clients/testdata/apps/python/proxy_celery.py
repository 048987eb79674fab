"""Celery with the proxy as its broker and result backend. See proxy_test.go for the protocol."""
import os
import sys
from concurrent.futures import ThreadPoolExecutor

import kombu
import redis

import proxied

os.environ["CELERY_BROKER_URL"] = os.environ["CELERY_RESULT_BACKEND"] = sys.argv[1]
import tasks


def run_round():
    # Each thread has its own subscriber for results. An idle one that a change of owner has closed can miss a result.
    with ThreadPoolExecutor(1) as thread:
        thread.submit(tasks.run_round).result()


def store(number):
    return tasks.add.apply_async((number, 1), queue="backlog").id


worker = proxied.start_worker("celery", "-A", "tasks", "worker", "--concurrency", "1")
try:
    stored = proxied.drive(run_round, store, (redis.ConnectionError, redis.TimeoutError, kombu.exceptions.OperationalError))
    proxied.until(lambda: tasks.app.control.add_consumer("backlog", reply=True, limit=1))
    for number, task in stored.items():
        result = tasks.app.AsyncResult(task)
        proxied.until(result.ready)
        assert result.result == number + 1, (number, result.result)
finally:
    worker.terminate()
assert worker.wait() == 0
