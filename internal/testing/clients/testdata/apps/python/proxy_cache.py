"""redis-py's client-side cache, which needs a server of version 7.4 or later. See proxy_test.go for the protocol."""
import itertools
import os
import sys

import redis
from redis.cache import CacheConfig

import proxied

writer = redis.Redis.from_url(sys.argv[1])


class Reader:
    """A caching client for one thread."""

    def __init__(self):
        self.client = redis.Redis.from_url(sys.argv[1], protocol=3, cache_config=CacheConfig())

    def has_cached(self, key, value):
        # A hit returns the stored object, and a miss parses a new one.
        first = self.client.get(key)
        return first == value and self.client.get(key) is first

    def update(self, key, number):
        """Changes a key that is in the cache. Entries do not expire, so the new value appears only after an invalidation."""
        value = f"{os.getpid()}:{number}".encode()  # another copy uses the same keys
        writer.set(key, value)
        proxied.until(lambda: self.has_cached(key, value))


idle, busy, numbers = Reader(), Reader(), itertools.count()


def run_round():
    # These keys stay in the cache between rounds, while their owner changes. In a sharded tenant, they are on all shards.
    for key in "{cache}idle", "cache{a}", "cache{b}", "cache{c}":
        idle.update(key, next(numbers))


connection = idle.client.client_id()
proxied.drive(run_round, lambda number: busy.update("{cache}busy", number), (redis.ConnectionError, redis.TimeoutError))
assert idle.client.client_id() == connection, "a disconnect has emptied the cache"
