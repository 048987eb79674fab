import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.*;
import org.redisson.api.listener.StatusListener;
import org.redisson.config.Config;

/** Redisson during maintenance. */
public class RedissonWorkloads extends Workloads {
    final RedissonClient client;

    public static void main(String[] args) throws Exception {
        new RedissonWorkloads(args).run();
    }

    RedissonWorkloads(String[] args) {
        super(args);
        Config config = new Config().setPassword(password());
        config.useClusterServers().addNodeAddress(url.getScheme() + "://" + url.getHost() + ":" + url.getPort());
        client = Redisson.create(config);
    }

    long incr(String key) { return client.getAtomicLong(key).incrementAndGet(); }

    void push(String key, String job) { client.getBlockingQueue(key).add(job); }

    void publish(String channel, String message) { client.getTopic(channel).publish(message); }

    void spublish(String channel, String message) { client.getShardedTopic(channel).publish(message); }

    List<Callable<Long>> pipeline(List<String> keys) {
        RBatch batch = client.createBatch();
        var futures = keys.stream().map(key -> batch.getAtomicLong(key).incrementAndGetAsync()).toList();
        batch.execute();
        return futures.stream().<Callable<Long>>map(future -> future::get).toList();
    }

    Callable<String> newWorker(String key) {
        return () -> client.<String>getBlockingQueue(key).poll(2, TimeUnit.SECONDS);
    }

    void subscribe() {
        for (String prefix : prefixes) {
            listen("subscriber", prefix, client.getTopic(prefix + "plain"));
            listen("ssubscriber", prefix, client.getShardedTopic(prefix + "sharded"));
        }
    }

    static void listen(String workload, String prefix, RTopic topic) {
        topic.addListener(String.class, (channel, n) -> report(workload, prefix, n));
        topic.addListener(new StatusListener() {
            public void onSubscribe(String channel) { report(workload, prefix, new Exception("subscribed")); }

            public void onUnsubscribe(String channel) { report(workload, prefix, new Exception("unsubscribed")); }
        });
    }
}
