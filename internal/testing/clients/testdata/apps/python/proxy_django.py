"""Django's cache through the proxy, in a pinned database or in the sharded database 0. See proxy_test.go for the protocol."""
import sys

import redis
from django.conf import settings
from django.core.cache import cache

import proxied

settings.configure(CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": sys.argv[1]}})
sharded = sys.argv[1].endswith("/0")


def set_many(values):
    if sharded:
        for key, value in values.items():
            cache.set(key, value, 3600)
    else:
        cache.set_many(values, 3600)
    return values


def run_round():
    values = set_many({f"round:{i}": {"number": i} for i in range(20)})
    assert cache.get_many([*values, "missing"]) == values
    assert cache.add("counter", 1) and not cache.add("counter", 5)
    assert cache.incr("counter") == 2 and cache.touch("counter", 60)
    cache.delete_many([*values, "counter"])
    assert cache.get_many([*values, "counter"]) == {}


if sharded:  # set_many is a transaction
    try:
        cache.set_many({f"refused:{i}": i for i in range(20)})
        raise AssertionError("set_many was not refused")
    except redis.RedisError as error:
        assert "pinned" in str(error), error
    assert cache.get_many([f"refused:{i}" for i in range(20)]) == {}

stored = proxied.drive(run_round, lambda n: set_many({f"{n}:{i}": [n, i] for i in range(5)}), (redis.ConnectionError, redis.TimeoutError))
values = {key: value for batch in stored.values() for key, value in batch.items()}
assert cache.get_many(values) == values
cache.clear()
assert cache.get_many(values) == {}
