import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.params.SetParams;
import redis.clients.jedis.util.JedisClusterCRC16;

/** Jedis in the matrix of clients, see matrix_test.go. */
public class JedisRounds {
    static RedisClusterClient cluster;
    static List<HostAndPort> nodes;

    static void same(Object got, Object want) {
        if (!got.equals(want)) throw new IllegalStateException("got " + got + ", want " + want);
    }

    /** One round: every type, a pipeline, a transaction, a message. */
    static void play(String name, HostAndPort node) throws Exception {
        same(cluster.set(name + ":string", "x", SetParams.setParams().ex(60)), "OK");
        same(cluster.get(name + ":string"), "x");
        same(cluster.hset(name + ":hash", Map.of("a", "1", "b", "2")), 2L);
        same(cluster.hgetAll(name + ":hash"), Map.of("a", "1", "b", "2"));
        same(cluster.rpush(name + ":list", "a", "b"), 2L);
        same(cluster.lrange(name + ":list", 0, -1), List.of("a", "b"));
        same(cluster.sadd(name + ":set", "a", "b"), 2L);
        same(cluster.smembers(name + ":set"), Set.of("a", "b"));
        same(cluster.zadd(name + ":zset", Map.of("b", 2.0, "a", 1.0)), 2L);
        same(cluster.zrange(name + ":zset", 0, -1), List.of("a", "b"));
        same(cluster.xadd(name + ":stream", new StreamEntryID(1, 1), Map.of("a", "1")).toString(), "1-1");
        same(cluster.xlen(name + ":stream"), 1L);

        try (var pipe = cluster.pipelined()) {
            var replies = Stream.iterate(0, i -> i + 1).limit(20).map(i -> pipe.set(name + i, "x", SetParams.setParams().ex(60))).collect(Collectors.toList());
            pipe.sync();
            for (var reply : replies) same(reply.get(), "OK");
        }
        // RedisClusterClient has no transactions, a connection that it lends has.
        try (var tx = new Transaction(cluster.getConnectionFromSlot(JedisClusterCRC16.getSlot("{" + name + "}")), true, true)) {
            tx.incr("{" + name + "}a");
            tx.incrBy("{" + name + "}b", 2);
            same(tx.exec(), List.of(1L, 2L));
        }

        // A subscription of any node hears everything.
        var heard = new CompletableFuture<String>();
        try (var one = new Jedis(node, DefaultJedisClientConfig.builder().timeoutMillis(1000).build())) {
            var listener = new Thread(() -> {
                try {
                    one.subscribe(new JedisPubSub() {
                        @Override
                        public void onSubscribe(String channel, int count) {
                            cluster.publish(channel, "hello");
                        }

                        @Override
                        public void onMessage(String channel, String message) {
                            heard.complete(message);
                            unsubscribe();
                        }
                    }, name);
                } catch (Exception e) {
                    heard.completeExceptionally(e);
                }
            });
            listener.start();
            same(heard.get(2, TimeUnit.SECONDS), "hello");
            listener.join();
        }
    }

    public static void main(String[] args) throws Exception {
        nodes = Stream.of(args).map(HostAndPort::from).collect(Collectors.toList());
        var config = DefaultJedisClientConfig.builder().timeoutMillis(5000).build();
        cluster = RedisClusterClient.builder().nodes(Set.copyOf(nodes)).clientConfig(config).build();
        var ended = CompletableFuture.runAsync(() -> {
            try {
                System.in.readAllBytes();
            } catch (Exception e) {
                throw new RuntimeException(e);
            }
        });
        int rounds = 0;
        int tries = 0;
        for (boolean last = false; !last; rounds++) {
            last = ended.isDone();
            for (long began = System.nanoTime();; Thread.sleep(20)) {
                tries++;
                try {
                    play("jedis:" + tries, nodes.get(tries % nodes.size()));
                    break;
                } catch (Exception e) {
                    if (System.nanoTime() - began < 60e9) continue;
                    e.printStackTrace();
                    System.exit(1); // threads of the client would go on
                }
            }
            if (rounds == 0) System.out.println("ready");
            Thread.sleep(10);
        }
        System.out.println("Jedis: " + rounds + " rounds, " + tries + " tries");
        System.exit(0);
    }
}
