"""Adds one item per round to a JSON document, a Bloom filter, a vector set and an array, and checks that all earlier items remain.

argv: the prefix of the keys, the protocol, and host:port of a proxy or of every node.
"""

import sys
import threading
import time

from redis import Redis
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import ClusterError, ConnectionError, RedisClusterException, TimeoutError, TryAgainError

prefix, protocol, nodes = sys.argv[1], int(sys.argv[2]), [a.split(":") for a in sys.argv[3:]]
if len(nodes) == 1:
    r = Redis(*nodes[0], protocol=protocol, decode_responses=True)
else:
    r = RedisCluster(startup_nodes=[ClusterNode(*n) for n in nodes], protocol=protocol, decode_responses=True)
document, seen, vectors, array = (prefix + name for name in ("document", "seen", "vectors", "array"))


def expect(got, want):
    assert got == want, f"got {got!r}, want {want!r}"


def play(n):
    """Every write is idempotent, so a round can be repeated."""
    item = f"item{n}"
    r.json().set(document, "$", {}, nx=True)
    r.json().set(document, "$." + item, {"n": n})
    r.bf().add(seen, item)
    r.vset().vadd(vectors, [1, n, n % 7], item, attributes={"n": n})
    r.arset(array, n * 1000, item)

    items = [f"item{i}" for i in range(n + 1)]
    expect(r.json().get(document, "$.*.n"), list(range(n + 1)))
    expect(r.bf().mexists(seen, *items), [1] * (n + 1))
    expect(r.vset().vcard(vectors), n + 1)
    expect(r.vset().vsim(vectors, item, filter=f".n == {n // 2}", truth=True), [items[n // 2]])
    expect(r.armget(array, *range(0, n * 1000 + 1, 1000)), items)


def insist(n):
    deadline = time.monotonic() + 60
    while True:
        try:
            return play(n)
        except (ClusterError, ConnectionError, RedisClusterException, TimeoutError, TryAgainError):
            if time.monotonic() > deadline:
                raise
            time.sleep(0.02)


ended = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
rounds = 0
while not ended.wait(0.02):
    insist(rounds)
    rounds += 1
    print("round", flush=True)
