"""Writes new keys over TLS until stdin closes, then reads every acknowledged one. See secured_clients_test.go."""

import os
import sys
import threading
import time

from redis.backoff import ConstantBackoff
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import AuthenticationError, ClusterError, ConnectionError, RedisClusterException, TimeoutError
from redis.retry import Retry

env = os.environ
r = RedisCluster(
    startup_nodes=[ClusterNode(*a.split(":")) for a in sys.argv[1:]],
    username="app",
    password=env["APP_PASSWORD"],
    ssl=True,
    ssl_ca_certs=env["CA_FILE"],
    ssl_certfile=env["CERT_FILE"],
    ssl_keyfile=env["KEY_FILE"],
    socket_timeout=20,
    retry=Retry(ConstantBackoff(0.05), 5),
)
stopped = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), stopped.set()), daemon=True).start()


def name(i):
    return "app:py:%s%d" % (env["TAG"] * (i % 2), i)


written = 0
while not stopped.wait(0.005):
    try:
        r.set(name(written), written)
    except AuthenticationError:
        raise
    except (ClusterError, ConnectionError, RedisClusterException, TimeoutError):
        continue
    written += 1
    if written % 10 == 0:
        print("round", flush=True)

for i in range(written):
    got = r.get(name(i))
    if got != b"%d" % i:
        sys.exit("%s is %r" % (name(i), got))
