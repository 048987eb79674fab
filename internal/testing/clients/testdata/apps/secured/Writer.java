import java.io.FileInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisClusterException;
import redis.clients.jedis.exceptions.JedisClusterOperationException;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Writes new keys over TLS until stdin closes, then reads every acknowledged one. See secured_clients_test.go. */
public class Writer {
    static Certificate certificate(String variable) throws Exception {
        try (var in = new FileInputStream(System.getenv(variable))) {
            return CertificateFactory.getInstance("X.509").generateCertificate(in);
        }
    }

    static SSLContext tls() throws Exception {
        var pem = Files.readString(Path.of(System.getenv("KEY_FILE"))).replaceAll("-----[A-Z ]+-----", "");
        var key = KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(pem)));
        var password = "unused".toCharArray();
        var store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setCertificateEntry("ca", certificate("CA_FILE"));
        store.setKeyEntry("client", key, password, new Certificate[] {certificate("CERT_FILE")});
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, password);
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    static String name(int i) {
        return "app:java:" + System.getenv("TAG").repeat(i % 2) + i;
    }

    public static void main(String[] args) throws Exception {
        var config = DefaultJedisClientConfig.builder().user("app").password(System.getenv("APP_PASSWORD"))
            .ssl(true).sslSocketFactory(tls().getSocketFactory()).timeoutMillis(20000).build();
        var nodes = Stream.of(args).map(HostAndPort::from).collect(Collectors.toSet());
        var stopped = new FutureTask<>(System.in::readAllBytes);
        var reader = new Thread(stopped);
        reader.setDaemon(true);
        reader.start();
        try (var cluster = RedisClusterClient.builder().nodes(nodes).clientConfig(config)
                .maxAttempts(5).maxTotalRetriesDuration(java.time.Duration.ofSeconds(5)).build()) {
            int written = 0;
            for (; !stopped.isDone(); Thread.sleep(5)) {
                try {
                    cluster.set(name(written), Integer.toString(written));
                } catch (JedisClusterException | JedisClusterOperationException | JedisConnectionException e) {
                    continue;
                }
                if (++written % 10 == 0) System.out.println("round");
            }
            for (int i = 0; i < written; i++) {
                var got = cluster.get(name(i));
                if (!Integer.toString(i).equals(got)) throw new IllegalStateException(name(i) + " is " + got);
            }
        }
    }
}
