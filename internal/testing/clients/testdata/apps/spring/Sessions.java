// Spring Session's indexed repository, which turns on keyspace notifications with CONFIG SET. See proxy_test.go for the protocol.
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.session.data.redis.RedisIndexedSessionRepository;
import org.springframework.session.data.redis.config.annotation.web.http.RedisIndexedHttpSessionConfiguration;
import org.springframework.session.events.*;

public class Sessions {
    record Event(Class<?> kind, String session) {}

    static final Duration HOUR = Duration.ofHours(1);
    static final Set<Event> events = ConcurrentHashMap.newKeySet();
    static RedisIndexedSessionRepository repository;
    static volatile boolean disconnected, ended;

    public static void main(String[] args) {
        try {
            start(args[0]);
            round();
            var stored = Executors.newSingleThreadExecutor().submit(Sessions::produce);
            while (System.in.read() >= 0) round();
            ended = true;
            Set<String> lost = stored.get();
            lost.removeAll(sessionsOf("backlog"));
            equal(Set.of(), lost);
            System.exit(0);
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    static void start(String url) {
        var factory = new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration(url));
        var context = new AnnotationConfigApplicationContext();
        context.registerBean(LettuceConnectionFactory.class, () -> factory);
        context.register(RedisIndexedHttpSessionConfiguration.class); // as @EnableRedisIndexedHttpSession does
        context.addApplicationListener(event -> {
            if (event instanceof AbstractSessionEvent e) events.add(new Event(e.getClass(), e.getSessionId()));
        });
        context.refresh();
        repository = context.getBean(RedisIndexedSessionRepository.class);
        factory.getRequiredNativeClient().addListener(new RedisConnectionStateListener() {
            @Override
            public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {
                disconnected = true;
            }
        });
    }

    // A round is repeated only after a disconnect, which means that the subscriber may have missed events.
    static void round() throws InterruptedException {
        do {
            disconnected = false;
        } while (!awaitSubscriber() || !lifecycle());
        System.out.println("round");
    }

    // Lettuce subscribes again in the background, last to the pattern for new sessions.
    static boolean awaitSubscriber() throws InterruptedException {
        List<Event> probes = new ArrayList<>();
        return await("the subscriber", () -> {
            probes.add(new Event(SessionCreatedEvent.class, create("probe", HOUR)));
            return probes.stream().anyMatch(events::contains);
        });
    }

    static boolean lifecycle() throws InterruptedException {
        String user = UUID.randomUUID().toString();
        String kept = create(user, HOUR), deleted = create(user, HOUR);
        if (!await(SessionCreatedEvent.class, kept) || !await(SessionCreatedEvent.class, deleted)) return false;
        equal(Set.of(kept, deleted), sessionsOf(user));

        String expired = create(user, Duration.ofSeconds(1));
        repository.deleteById(deleted);
        if (!await(SessionDeletedEvent.class, deleted) || !await(SessionExpiredEvent.class, expired)) return false;
        equal(Set.of(kept), sessionsOf(user));
        return true;
    }

    static Set<String> produce() throws InterruptedException {
        Set<String> stored = new HashSet<>();
        for (; !ended; Thread.sleep(400)) {
            try {
                stored.add(create("backlog", HOUR));
                System.out.println("stored");
            } catch (DataAccessException e) {
                e.printStackTrace();
                // A failover may close a connection, but must cause no error reply.
                if (e.contains(RedisCommandExecutionException.class)) System.exit(1);
            }
        }
        return stored;
    }

    static String create(String user, Duration lifetime) {
        var session = repository.createSession();
        session.setAttribute(RedisIndexedSessionRepository.PRINCIPAL_NAME_INDEX_NAME, user);
        session.setMaxInactiveInterval(lifetime);
        repository.save(session);
        return session.getId();
    }

    static Set<String> sessionsOf(String user) {
        return repository.findByPrincipalName(user).keySet();
    }

    static boolean await(Class<?> kind, String session) throws InterruptedException {
        Event event = new Event(kind, session);
        return await(event.toString(), () -> events.contains(event));
    }

    // Returns false after a disconnect.
    static boolean await(String what, BooleanSupplier done) throws InterruptedException {
        for (long began = System.nanoTime(); !done.getAsBoolean(); Thread.sleep(50)) {
            if (disconnected) return false;
            if (System.nanoTime() - began > 90e9) throw new AssertionError("timed out waiting for " + what);
        }
        return true;
    }

    static void equal(Object want, Object got) {
        if (!Objects.equals(want, got)) throw new AssertionError("got " + got + ", want " + want);
    }
}
