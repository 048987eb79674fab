"""Plays rounds until standard input closes. A round is repeated after an outage, but not after a wrong result."""

import sys
import threading
import time

from redis.exceptions import ClusterError, ConnectionError, RedisClusterException, TimeoutError, TryAgainError

OUTAGES = (ClusterError, ConnectionError, RedisClusterException, TimeoutError, TryAgainError)


def expect(got, want):
    assert got == want, f"got {got!r}, want {want!r}"


def is_outage(error):
    """The libraries wrap the errors of redis-py."""
    return error is not None and (isinstance(error, OUTAGES) or is_outage(error.__cause__ or error.__context__))


def insist(work, *args):
    deadline = time.monotonic() + 60
    while True:
        try:
            return work(*args)
        except Exception as error:
            if not is_outage(error) or time.monotonic() > deadline:
                raise
        time.sleep(0.05)


def run(play):
    ended = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    n = 0
    while not ended.wait(0.05):
        insist(play, n)
        n += 1
        print("round", flush=True)
