"""Counts in every shard until stdin ends, while primaries die; argv: cluster-node-timeout in seconds, host:port of every node."""

import sys
import threading
import time

from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import ClusterDownError, ConnectionError, TimeoutError

timeout = float(sys.argv[1])
r = RedisCluster(startup_nodes=[ClusterNode(*a.split(":")) for a in sys.argv[2:]], socket_timeout=timeout)
ended = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()


def insist(key):
    """Increment the key, however often it takes; return how often that was, and how long."""
    began, tries = time.monotonic(), 1
    while True:
        try:
            r.incr(key)
            return tries, time.monotonic() - began
        except (ClusterDownError, ConnectionError, TimeoutError):
            if time.monotonic() - began > 60:
                raise
            time.sleep(0.02)
            tries += 1


calls, errors, longest = 0, 0, 0
while not ended.is_set():
    tries, took = insist("py:%d" % (calls % 30))
    calls, errors, longest = calls + 1, errors + tries - 1, max(longest, took)
    time.sleep(0.001)
print("redis-py: %d calls, %d errors on the way, the longest took %.2f node timeouts" % (calls, errors, longest / timeout))
