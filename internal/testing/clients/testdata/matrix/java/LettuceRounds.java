import io.lettuce.core.RedisURI;
import io.lettuce.core.ScoredValue;
import io.lettuce.core.SetArgs;
import io.lettuce.core.XAddArgs;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.SlotHash;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lettuce in the matrix of clients, see matrix_test.go. */
public class LettuceRounds {
    static RedisClusterClient client;
    static StatefulRedisClusterConnection<String, String> connection;

    static void same(Object got, Object want) {
        if (!got.equals(want)) throw new IllegalStateException("got " + got + ", want " + want);
    }

    /** One round: every type, a pipeline, a transaction, a message. */
    static void play(String name) throws Exception {
        var redis = connection.sync();
        same(redis.set(name + ":string", "x", SetArgs.Builder.ex(60)), "OK");
        same(redis.get(name + ":string"), "x");
        same(redis.hset(name + ":hash", Map.of("a", "1", "b", "2")), 2L);
        same(redis.hgetall(name + ":hash"), Map.of("a", "1", "b", "2"));
        same(redis.rpush(name + ":list", "a", "b"), 2L);
        same(redis.lrange(name + ":list", 0, -1), List.of("a", "b"));
        same(redis.sadd(name + ":set", "a", "b"), 2L);
        same(redis.smembers(name + ":set"), Set.of("a", "b"));
        same(redis.zadd(name + ":zset", ScoredValue.just(2, "b"), ScoredValue.just(1, "a")), 2L);
        same(redis.zrange(name + ":zset", 0, -1), List.of("a", "b"));
        same(redis.xadd(name + ":stream", new XAddArgs().id("1-1"), Map.of("a", "1")), "1-1");
        same(redis.xlen(name + ":stream"), 1L);

        // What is called without waiting goes out as one pipeline for each node.
        var async = connection.async();
        var replies = new ArrayList<CompletableFuture<String>>();
        for (int i = 0; i < 20; i++) replies.add(async.set(name + i, "x", SetArgs.Builder.ex(60)).toCompletableFuture());
        for (var reply : replies) same(reply.get(1, TimeUnit.SECONDS), "OK");

        // A transaction is one of the node that has the slot.
        var owner = client.getPartitions().getPartitionBySlot(SlotHash.getSlot("{" + name + "}"));
        var tx = connection.getConnection(owner.getNodeId()).sync();
        tx.multi();
        tx.incr("{" + name + "}a");
        tx.incrby("{" + name + "}b", 2);
        same(tx.exec().stream().collect(Collectors.toList()), List.of(1L, 2L));

        var heard = new CompletableFuture<String>();
        try (var subscriber = client.connectPubSub()) {
            subscriber.addListener(new RedisPubSubAdapter<String, String>() {
                @Override
                public void message(String channel, String message) {
                    heard.complete(message);
                }
            });
            subscriber.sync().subscribe(name);
            redis.publish(name, "hello");
            same(heard.get(1, TimeUnit.SECONDS), "hello");
        }
    }

    public static void main(String[] args) throws Exception {
        client = RedisClusterClient.create(Stream.of(args).map(a -> RedisURI.create("redis://" + a + "?timeout=5s")).collect(Collectors.toList()));
        var refresh = ClusterTopologyRefreshOptions.builder().enableAllAdaptiveRefreshTriggers().enablePeriodicRefresh(Duration.ofSeconds(1)).build();
        client.setOptions(ClusterClientOptions.builder().topologyRefreshOptions(refresh).build());
        connection = client.connect();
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
                    play("lettuce:" + tries);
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
        System.out.println("Lettuce: " + rounds + " rounds, " + tries + " tries");
        System.exit(0);
    }
}
