import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Writes new keys to the primary that the sentinels name until stdin closes, then reads every acknowledged one.
 * Arguments: the nodes' password, the sentinels' password and the sentinels' addresses. See sentinel_test.go.
 */
public class Writer {
    static JedisClientConfig config(String password) {
        return DefaultJedisClientConfig.builder().password(password.isEmpty() ? null : password).timeoutMillis(20000).build();
    }

    public static void main(String[] args) throws Exception {
        var sentinels = Stream.of(args).skip(2).map(HostAndPort::from).collect(Collectors.toSet());
        var stopped = new FutureTask<>(System.in::readAllBytes);
        var reader = new Thread(stopped);
        reader.setDaemon(true);
        reader.start();
        try (var r = RedisSentinelClient.builder().masterName("mymaster").clientConfig(config(args[0]))
                .sentinels(sentinels).sentinelClientConfig(config(args[1])).build()) {
            int written = 0;
            for (; !stopped.isDone(); Thread.sleep(5)) {
                try {
                    r.set("java:" + written, Integer.toString(written));
                } catch (JedisDataException e) {
                    throw e;
                } catch (JedisException e) {
                    Thread.sleep(50);
                    continue;
                }
                if (++written % 10 == 0) System.out.println("round");
            }
            for (int i = 0; i < written; i++) {
                var got = r.get("java:" + i);
                if (!Integer.toString(i).equals(got)) throw new IllegalStateException("java:" + i + " is " + got);
            }
        }
    }
}
