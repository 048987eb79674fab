"""Writes new keys to the primary that the sentinels name until stdin closes, then reads every acknowledged one.

Arguments: the nodes' password, the sentinels' password and the sentinels' addresses. See sentinel_test.go.
"""

import sys
import threading

from redis.backoff import NoBackoff
from redis.exceptions import AuthenticationError, ConnectionError, TimeoutError
from redis.retry import Retry
from redis.sentinel import Sentinel

password, sentinel_password, *addrs = sys.argv[1:]
sentinel = Sentinel(
    [(host, int(port)) for host, port in (a.split(":") for a in addrs)],
    min_other_sentinels=2,
    sentinel_kwargs={"password": sentinel_password or None, "socket_timeout": 20},
    password=password or None,
    socket_timeout=20,
    retry=Retry(NoBackoff(), 0),
)
r = sentinel.master_for("mymaster")
if len(sentinel.discover_slaves("mymaster")) != 2:
    sys.exit("the sentinels do not list both replicas")
stopped = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), stopped.set()), daemon=True).start()

written = 0
while not stopped.wait(0.005):
    try:
        r.set("py:%d" % written, written)
    except AuthenticationError:
        raise
    except (ConnectionError, TimeoutError):
        stopped.wait(0.05)
        continue
    written += 1
    if written % 10 == 0:
        print("round", flush=True)

for i in range(written):
    got = r.get("py:%d" % i)
    if got != b"%d" % i:
        sys.exit("py:%d is %r" % (i, got))
if sentinel.slave_for("mymaster").get("py:0") != b"0":
    sys.exit("the replica does not have py:0")
