"""redis-py's Lock: ownership, extension, expiry and mutual exclusion. See app_process_test.go for the protocol."""
import select
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import redis
from redis import exceptions
from redis.cluster import ClusterNode

THREADS = 4
proxied = "://" in sys.argv[1]
if len(sys.argv) == 2:
    client = redis.Redis.from_url(sys.argv[1] if proxied else "redis://" + sys.argv[1])
    unavailable = ()
else:
    nodes = [(host, int(port)) for host, port in (addr.split(":") for addr in sys.argv[1:])]
    client = redis.RedisCluster(startup_nodes=[ClusterNode(*node) for node in nodes])
    unavailable = (exceptions.ConnectionError, exceptions.TimeoutError, exceptions.ClusterError, exceptions.RedisClusterException)


def retry(call, *args, **kwargs):
    """The client's own retries end before a failover does."""
    while True:
        try:
            return call(*args, **kwargs)
        except unavailable as error:
            print("retrying:", repr(error), file=sys.stderr)
            time.sleep(0.2)


def release(lock):
    # Lock.release may forget the token before it reaches the server.
    token = lock.local.token

    def attempt():
        lock.local.token = token
        lock.release()

    retry(attempt)


def assert_not_owned(call, *args):
    try:
        retry(call, *args)
    except exceptions.LockNotOwnedError:
        return
    raise AssertionError(f"{call.__name__} succeeded on another client's lock")


def ownership():
    name = "{apps}:py:lock"
    expired, owner = client.lock(name, timeout=0.02), client.lock(name, timeout=1000, sleep=0.01)
    assert retry(expired.acquire, blocking=False)
    assert retry(owner.acquire)
    assert not retry(client.lock(name).acquire, blocking=False)
    assert_not_owned(expired.extend, 1)
    assert_not_owned(expired.reacquire)
    assert_not_owned(release, expired)
    retry(owner.extend, 1000)
    assert 1500 < retry(client.ttl, name) <= 2000
    retry(owner.reacquire)
    assert 500 < retry(client.ttl, name) <= 1000
    release(owner)
    assert not retry(owner.locked)


def increment(_):
    lock = client.lock("{apps}:py:mutex", sleep=0.005)
    assert retry(lock.acquire)
    value = int(retry(client.get, "py:counter") or 0) + 1
    retry(client.set, "py:counter", value)
    release(lock)
    return value


def another_round():
    return sys.stdin.readline() if proxied else not select.select([sys.stdin], [], [], 0)[0]


held = client.lock("{apps}:py:held", timeout=3600)
assert held.acquire(blocking=False)
count = 0
with ThreadPoolExecutor(THREADS) as pool:
    while count == 0 or another_round():
        ownership()
        values = sorted(pool.map(increment, range(THREADS)))
        assert values == list(range(count + 1, count + THREADS + 1)), (count, values)
        count += THREADS
        print("round", flush=True)
release(held)
assert not retry(held.locked)
