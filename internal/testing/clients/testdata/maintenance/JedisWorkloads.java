import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import redis.clients.jedis.*;

/** Jedis during maintenance. */
public class JedisWorkloads extends Workloads {
    final RedisClusterClient cluster;

    public static void main(String[] args) throws Exception {
        new JedisWorkloads(args).run();
    }

    JedisWorkloads(String[] args) {
        super(args);
        var config = DefaultJedisClientConfig.builder().password(password()).ssl(password() != null).build();
        var seeds = Set.of(new HostAndPort(url.getHost(), url.getPort()));
        cluster = RedisClusterClient.builder().nodes(seeds).clientConfig(config).build();
    }

    long incr(String key) { return cluster.incr(key); }

    void push(String key, String job) { cluster.rpush(key, job); }

    void publish(String channel, String message) { cluster.publish(channel, message); }

    void spublish(String channel, String message) { cluster.spublish(channel, message); }

    List<Callable<Long>> pipeline(List<String> keys) {
        try (var pipeline = cluster.pipelined()) {
            return keys.stream().map(pipeline::incr).<Callable<Long>>map(response -> response::get).toList();
        }
    }

    Callable<String> newWorker(String key) {
        return () -> {
            List<String> job = cluster.blpop(2, key);
            return job == null ? null : job.get(1);
        };
    }

    void subscribe() {
        // Each subscription takes one of the eight connections of a node's pool, so the plain channels share one.
        String[] channels = prefixes.stream().map(prefix -> prefix + "plain").toArray(String[]::new);
        listen("subscriber", prefixes, () -> cluster.subscribe(new JedisPubSub() {
            public void onMessage(String channel, String n) { report("subscriber", channel.replace("plain", ""), n); }
        }, channels));
        for (String prefix : prefixes) {
            listen("ssubscriber", List.of(prefix), () -> cluster.ssubscribe(new JedisShardedPubSub() {
                public void onSMessage(String channel, String n) { report("ssubscriber", prefix, n); }
            }, prefix + "sharded"));
        }
    }

    /** Subscribes again whenever the call that receives the messages ends. */
    static void listen(String workload, List<String> prefixes, Runnable subscription) {
        repeat(PAUSE, () -> {
            Object end = attempt(() -> {
                subscription.run();
                return new Exception("unsubscribed");
            });
            prefixes.forEach(prefix -> report(workload, prefix, end));
        });
    }
}
