// Redisson's locks, semaphore, rate limiter and map with TTLs. See app_process_test.go for the protocol.
import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.io.IOException;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.redisson.Redisson;
import org.redisson.api.*;
import org.redisson.client.*;
import org.redisson.config.*;

public class RedissonRounds {
    static final ExecutorService threads = Executors.newCachedThreadPool();
    static RedissonClient client;
    static boolean proxied;

    public static void main(String[] addrs) {
        try {
            proxied = addrs[0].contains("://");
            client = connect(addrs);
            run(addrs.length > 1 || proxied);
            System.exit(0);
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
    }

    static RedissonClient connect(String[] addrs) {
        Config config = new Config().setNettyThreads(4).setSlavesSyncTimeout(5_000);
        if (addrs.length == 1) {
            config.useSingleServer().setAddress(proxied ? addrs[0] : "redis://" + addrs[0]).setTimeout(60_000);
        } else {
            // By default Redisson reads from replicas, which may be behind.
            var cluster = config.useClusterServers().setReadMode(ReadMode.MASTER).setScanInterval(500);
            for (String addr : addrs) cluster.addNodeAddress("redis://" + addr);
        }
        return Redisson.create(config);
    }

    static void run(boolean clustered) throws Exception {
        Future<Integer> stop = proxied ? new CompletableFuture<>() : threads.submit(() -> System.in.read());
        RLock held = client.getLock("{apps}:java:held");
        held.lock(1, HOURS);
        List<String> finished = new ArrayList<>();
        for (int round = 0; !stop.isDone(); round++) {
            String prefix = "{apps}:java:" + round;
            try {
                exclusion(client.getLock(prefix + ":lock"), client.getAtomicLong(prefix + ":counter"));
                ownership(client.getFairLock(prefix + ":fair"));
                readWrite(client.getReadWriteLock(prefix + ":rw"));
                permits(client.getSemaphore(prefix + ":semaphore"), client.getRateLimiter(prefix + ":limiter"));
                expiry(client.getMapCache(prefix + ":map"));
                finished.add(prefix);
                System.out.println("round");
                if (proxied && System.in.read() < 0) break;
            } catch (Exception e) {
                // The outcome of the failed call is unknown, so the next round uses new keys.
                if (!clustered || !unavailable(e)) throw e;
                System.err.println("round " + round + " abandoned: " + e);
            }
        }
        for (String prefix : finished) {
            equal(3L, client.getAtomicLong(prefix + ":counter").get());
            equal(false, client.getLock(prefix + ":lock").isLocked());
            equal(0L, client.getRateLimiter(prefix + ":limiter").availablePermits());
            equal(Map.of("kept", "second"), client.getMapCache(prefix + ":map").readAllMap());
        }
        held.unlock();
        equal(false, held.isLocked());
    }

    // Reports whether a failover or a slot migration explains the exception. Neither explains a script error.
    static boolean unavailable(Throwable e) {
        return e != null && (e instanceof RedisConnectionException || e instanceof WriteRedisConnectionException
            || e instanceof RedisTimeoutException || e instanceof RedisClusterDownException || e instanceof RedisNodeNotFoundException
            || e instanceof IOException || e instanceof CancellationException || e instanceof RedisLoadingException
            || String.valueOf(e.getMessage()).contains("slaves were synced") || slotInTransit(e) || unavailable(e.getCause()));
    }

    // Redisson 4.8.0 may remove a migrated slot from its table before it adds it for the new owner. If it handles NOSCRIPT
    // in between, it throws this instead of RedisNodeNotFoundException.
    static boolean slotInTransit(Throwable e) {
        return e instanceof NullPointerException && String.valueOf(e.getMessage()).contains("MasterSlaveEntry.getClient()");
    }

    static void exclusion(RLock lock, RAtomicLong counter) throws Exception {
        var results = new ExecutorCompletionService<Void>(threads);
        List<Future<Void>> tasks = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            tasks.add(results.submit(() -> {
                // An unlock message is lost while the subscription moves to another node, so each wait is short.
                while (!lock.tryLock(1, SECONDS)) continue;
                counter.set(counter.get() + 1);
                lock.unlock();
                return null;
            }));
        }
        try {
            for (int i = 0; i < tasks.size(); i++) results.take().get();
        } finally {
            tasks.forEach(task -> task.cancel(true)); // a task that failed may still hold the lock
        }
        equal(3L, counter.get());
    }

    static void ownership(RLock lock) throws Exception {
        equal(true, lock.tryLock());
        equal(true, lock.tryLock());
        equal(2, lock.getHoldCount());
        lock.unlock();
        equal(false, threads.submit(() -> lock.tryLock()).get());
        lock.unlock();
        equal(false, lock.isLocked());
    }

    static void readWrite(RReadWriteLock lock) throws Exception {
        equal(true, lock.readLock().tryLock());
        equal(false, threads.submit(() -> lock.writeLock().tryLock()).get());
        lock.readLock().unlock();
        equal(true, lock.writeLock().tryLock());
        equal(false, threads.submit(() -> lock.readLock().tryLock()).get());
        lock.writeLock().unlock();
    }

    static void permits(RSemaphore semaphore, RRateLimiter limiter) {
        equal(true, semaphore.trySetPermits(3));
        equal(true, semaphore.tryAcquire(2));
        equal(false, semaphore.tryAcquire(2));
        semaphore.release();
        equal(2, semaphore.availablePermits());

        equal(true, limiter.trySetRate(RateType.OVERALL, 5, Duration.ofHours(1)));
        equal(true, limiter.tryAcquire(3));
        equal(false, limiter.tryAcquire(3));
        equal(true, limiter.tryAcquire(2));
    }

    // The scripts of RMapCache encode every entry with struct.pack.
    static void expiry(RMapCache<String, String> map) throws InterruptedException {
        equal(null, map.put("kept", "first", 1, HOURS, 1, HOURS));
        equal("first", map.replace("kept", "second"));
        equal("second", map.putIfAbsent("kept", "third"));
        equal(true, map.fastPut("brief", "value", 30, MILLISECONDS));
        while (map.get("brief") != null) Thread.sleep(10);
        equal(Map.of("kept", "second"), map.readAllMap());
    }

    static void equal(Object want, Object got) {
        if (!Objects.equals(want, got)) throw new AssertionError("got " + got + ", want " + want);
    }
}
