"""redis-py during maintenance. See maintenance_programs_test.go for the protocol."""
import itertools
import os
import sys
import threading
import time

from redis.cluster import RedisCluster

PAUSE = 0.04
url, *prefixes = sys.argv[1:]


def connect():
    """Each thread that sends commands has its own client. When redis-py reloads the slot map, it closes the
    connections that other threads are using (NodesManager.initialize)."""
    return RedisCluster.from_url(url)


def report(workload, prefix, result, began=None):
    ms = int((time.monotonic() - began) * 1000) if began else 0
    number, text = (0, repr(result)) if isinstance(result, Exception) else (int(result), "")
    os.write(1, f"{workload} {prefix} {number} {ms} {text}\n".encode())


def send(workload, command, replies_with_number=False):
    for n in itertools.count(1):
        for prefix in prefixes:
            began = time.monotonic()
            try:
                reply = command(prefix, n)
                report(workload, prefix, reply if replies_with_number else n, began)
            except Exception as e:
                report(workload, prefix, e, began)
            time.sleep(PAUSE)


def pipeline(cluster):
    while True:
        began = time.monotonic()
        try:
            pipe = cluster.pipeline()
            for prefix in prefixes:
                pipe.incr(prefix + "pipeline")
            results = pipe.execute(raise_on_error=False)
        except Exception as e:
            results = [e] * len(prefixes)
        for prefix, result in zip(prefixes, results):
            report("pipeline", prefix, result, began)
        time.sleep(2 * PAUSE)


def work(cluster, prefix):
    while True:
        try:
            if job := cluster.blpop(prefix + "jobs", 2):
                report("worker", prefix, job[1])
        except Exception as e:
            report("worker", prefix, e)
            time.sleep(PAUSE)


def listen(cluster, workload, prefix):
    while True:
        pubsub = cluster.pubsub()
        try:
            if workload == "subscriber":
                pubsub.subscribe(prefix + "plain")
                receive = lambda: pubsub.get_message(timeout=1)
            else:
                pubsub.ssubscribe(prefix + "sharded")
                # Without a target node, get_sharded_message ignores its timeout and must be polled.
                receive = lambda: pubsub.get_sharded_message() or time.sleep(PAUSE)
            while True:
                message = receive()
                if not message:
                    continue
                if message["type"] == "sunsubscribe":
                    raise EOFError("unsubscribed")
                is_data = message["type"].endswith("message")
                report(workload, prefix, message["data"] if is_data else Exception("subscribed"))
        except Exception as e:
            report(workload, prefix, e)
        for subscription in [pubsub, *pubsub.node_pubsub_mapping.values()]:
            subscription.close()
        time.sleep(PAUSE)


def start(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


counter, producer, publisher, spublisher = (connect() for _ in range(4))
start(send, "counter", lambda prefix, n: counter.incr(prefix + "counter"), True)
start(send, "producer", lambda prefix, n: producer.rpush(prefix + "jobs", n))
start(send, "publisher", lambda prefix, n: publisher.publish(prefix + "plain", n))
start(send, "spublisher", lambda prefix, n: spublisher.spublish(prefix + "sharded", n))
start(pipeline, connect())
for p in prefixes:
    start(work, connect(), p)
    # A subscriber never reloads the slot map, so it needs a client that also sends commands.
    start(listen, publisher, "subscriber", p)
    start(listen, spublisher, "ssubscriber", p)
sys.stdin.read()
os._exit(0)
