"""Loads ten documents per round with RedisVL, and queries all of them. argv: a URL, and "cluster" or "proxy"."""

import struct
import sys

from redis import Redis, RedisCluster
from redisvl.index import SearchIndex
from redisvl.query import CountQuery, FilterQuery, TextQuery, VectorQuery, VectorRangeQuery
from redisvl.query.filter import Num, Tag

from rounds import expect, insist, run

COLORS = ["red", "green", "blue"]
SCHEMA = {
    "index": {"name": "articles", "prefix": "article"},
    "fields": [
        {"name": "number", "type": "numeric"},
        {"name": "color", "type": "tag"},
        {"name": "text", "type": "text"},
        {"name": "embedding", "type": "vector", "attrs": {"dims": 2, "algorithm": "flat", "distance_metric": "l2"}},
    ],
}
if sys.argv[2] == "cluster":
    client = RedisCluster.from_url(sys.argv[1], protocol=2)  # RedisVL cannot read a cluster's FT.INFO in RESP3
else:
    client = Redis.from_url(sys.argv[1])
index = SearchIndex.from_dict(SCHEMA, redis_client=client)


def article(i):
    return {"number": i, "color": COLORS[i % 3], "text": f"article about topic{i}", "embedding": struct.pack("<2f", i, 1)}


def numbers(query):
    return [int(result["number"]) for result in index.query(query)]


def play(n):
    count, middle, fields = 10 * n + 10, 5 * n + 5, {"return_fields": ["number"]}
    index.load([article(i) for i in range(count - 10, count)], id_field="number")
    red, point = list(range(0, count, 3)), [middle + 0.25, 1]
    is_red = Tag("color") == "red"
    expect(index.query(CountQuery(Num("number") >= 0)), count)
    expect(numbers(FilterQuery(is_red, num_results=count, sort_by="number", **fields)), red)
    nearest = sorted(red, key=lambda i: abs(i - point[0]))[:3]
    expect(numbers(VectorQuery(point, "embedding", filter_expression=is_red, num_results=3, **fields)), nearest)
    expect(numbers(VectorRangeQuery(point, "embedding", distance_threshold=1, **fields)), [middle, middle + 1])
    expect(numbers(TextQuery(f"article topic{middle}", "text", stopwords=None, num_results=1, **fields)), [middle])
    expect(int(index.info()["num_docs"]), count)


insist(index.create)
run(play)
index.delete(drop=True)
expect(index.exists(), False)
expect(list(client.scan_iter("article:*", count=1000)), [])
