"""redis-py in the matrix of clients, see matrix_test.go."""

import sys
import threading
import time

from redis.cluster import ClusterNode, RedisCluster


def same(got, want):
    if got != want:
        raise ValueError("got %r, want %r" % (got, want))


def play(r, name):
    """One round: every type, a pipeline, a transaction, a message."""
    same(r.set(name + ":string", "x", ex=60), True)
    same(r.get(name + ":string"), "x")
    same(r.hset(name + ":hash", mapping={"a": 1, "b": 2}), 2)
    same(r.hgetall(name + ":hash"), {"a": "1", "b": "2"})
    same(r.rpush(name + ":list", "a", "b"), 2)
    same(r.lrange(name + ":list", 0, -1), ["a", "b"])
    same(r.sadd(name + ":set", "a", "b"), 2)
    same(r.smembers(name + ":set"), {"a", "b"})
    same(r.zadd(name + ":zset", {"b": 2, "a": 1}), 2)
    same(r.zrange(name + ":zset", 0, -1), ["a", "b"])
    same(r.xadd(name + ":stream", {"a": 1}, id="1-1"), "1-1")
    same(r.xlen(name + ":stream"), 1)

    with r.pipeline() as pipe:
        for i in range(20):
            pipe.set(name + str(i), i, ex=60)
        same(pipe.execute(), [True] * 20)
    with r.pipeline(transaction=True) as pipe:
        pipe.incr("{%s}a" % name)
        pipe.incrby("{%s}b" % name, 2)
        same(pipe.execute(), [1, 2])

    with r.pubsub() as sub:
        sub.subscribe(name)
        same(sub.get_message(timeout=1)["type"], "subscribe")
        r.publish(name, "hello")
        same(sub.get_message(timeout=1)["data"], "hello")


nodes = [ClusterNode(*a.split(":")) for a in sys.argv[1:]]
cluster = RedisCluster(startup_nodes=nodes, socket_timeout=5, decode_responses=True)
ended = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
rounds, tries, last = 0, 0, False
while not last:
    last = ended.is_set()
    began = time.monotonic()
    while True:
        tries += 1
        try:
            play(cluster, "redis-py:%d" % tries)
            break
        except Exception:
            if time.monotonic() - began > 60:
                raise
            time.sleep(0.02)
    rounds += 1
    if rounds == 1:
        print("ready", flush=True)
    time.sleep(0.01)
print("redis-py: %d rounds, %d tries" % (rounds, tries))
