import io.lettuce.core.*;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.StatefulRedisClusterConnection;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import java.util.List;
import java.util.concurrent.Callable;

/** Lettuce during maintenance. */
public class LettuceWorkloads extends Workloads {
    final RedisClusterClient client;
    final StatefulRedisClusterConnection<String, String> connection;

    public static void main(String[] args) throws Exception {
        new LettuceWorkloads(args).run();
    }

    LettuceWorkloads(String[] args) {
        super(args);
        client = RedisClusterClient.create(url.toString());
        connection = client.connect();
    }

    long incr(String key) { return connection.sync().incr(key); }

    void push(String key, String job) { connection.sync().rpush(key, job); }

    void publish(String channel, String message) { connection.sync().publish(channel, message); }

    void spublish(String channel, String message) { connection.sync().spublish(channel, message); }

    List<Callable<Long>> pipeline(List<String> keys) {
        return keys.stream().map(connection.async()::incr).<Callable<Long>>map(future -> future::get).toList();
    }

    Callable<String> newWorker(String key) {
        var own = client.connect().sync();
        return () -> {
            KeyValue<String, String> job = own.blpop(2, key);
            return job == null ? null : job.getValue();
        };
    }

    void subscribe() {
        for (String prefix : prefixes) {
            var pubsub = client.connectPubSub();
            pubsub.addListener(new RedisPubSubAdapter<>() {
                public void message(String channel, String n) { report("subscriber", prefix, n); }

                public void smessage(String channel, String n) { report("ssubscriber", prefix, n); }

                public void subscribed(String channel, long count) { notice("subscriber", "subscribed"); }

                public void ssubscribed(String channel, long count) { notice("ssubscriber", "subscribed"); }

                public void sunsubscribed(String channel, long count) {
                    notice("ssubscriber", "unsubscribed");
                    pubsub.async().ssubscribe(channel).whenComplete((ok, error) -> {
                        if (error != null) notice("ssubscriber", error.toString());
                    });
                }

                private void notice(String workload, String text) { report(workload, prefix, new Exception(text)); }
            });
            pubsub.addListener(new RedisConnectionStateListener() {
                public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
                    report("subscriber", prefix, new Exception("disconnected"));
                }
            });
            pubsub.sync().subscribe(prefix + "plain");
            pubsub.sync().ssubscribe(prefix + "sharded");
        }
    }
}
