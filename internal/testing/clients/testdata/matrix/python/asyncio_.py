"""redis-py's asyncio client in the matrix of clients, see matrix_test.go."""

import asyncio
import sys
import time

from redis.asyncio import Redis
from redis.asyncio.cluster import ClusterNode, RedisCluster


def same(got, want):
    if got != want:
        raise ValueError("got %r, want %r" % (got, want))


async def play(r, name):
    """One round: every type, a pipeline, a transaction, a message."""
    same(await r.set(name + ":string", "x", ex=60), True)
    same(await r.get(name + ":string"), "x")
    same(await r.hset(name + ":hash", mapping={"a": 1, "b": 2}), 2)
    same(await r.hgetall(name + ":hash"), {"a": "1", "b": "2"})
    same(await r.rpush(name + ":list", "a", "b"), 2)
    same(await r.lrange(name + ":list", 0, -1), ["a", "b"])
    same(await r.sadd(name + ":set", "a", "b"), 2)
    same(await r.smembers(name + ":set"), {"a", "b"})
    same(await r.zadd(name + ":zset", {"b": 2, "a": 1}), 2)
    same(await r.zrange(name + ":zset", 0, -1), ["a", "b"])
    same(await r.xadd(name + ":stream", {"a": 1}, id="1-1"), "1-1")
    same(await r.xlen(name + ":stream"), 1)

    async with r.pipeline() as pipe:
        for i in range(20):
            pipe.set(name + str(i), i, ex=60)
        same(await pipe.execute(), [True] * 20)
    async with r.pipeline(transaction=True) as pipe:
        pipe.incr("{%s}a" % name)
        pipe.incrby("{%s}b" % name, 2)
        same(await pipe.execute(), [1, 2])

    # The cluster client has no subscriptions: those of any node hear everything.
    node = r.get_random_node()
    async with Redis(host=node.host, port=node.port, socket_timeout=1, decode_responses=True) as one, one.pubsub() as sub:
        await sub.subscribe(name)
        same((await sub.get_message(timeout=1))["type"], "subscribe")
        await r.execute_command("PUBLISH", name, "hello", target_nodes=RedisCluster.RANDOM)
        same((await sub.get_message(timeout=1))["data"], "hello")


async def main():
    nodes = [ClusterNode(*a.split(":")) for a in sys.argv[1:]]
    cluster = RedisCluster(startup_nodes=nodes, socket_timeout=5, decode_responses=True)
    end = asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)
    rounds, tries, last = 0, 0, False
    while not last:
        last = end.done()
        began = time.monotonic()
        while True:
            tries += 1
            try:
                await play(cluster, "redis-py asyncio:%d" % tries)
                break
            except Exception:
                if time.monotonic() - began > 60:
                    raise
                await asyncio.sleep(0.02)
        rounds += 1
        if rounds == 1:
            print("ready", flush=True)
        await asyncio.sleep(0.01)
    await cluster.aclose()
    print("redis-py asyncio: %d rounds, %d tries" % (rounds, tries))


asyncio.run(main())
