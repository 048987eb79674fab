import java.net.URI;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;

/** The workloads of the clients for Java. See maintenance_programs_test.go for the protocol. */
abstract class Workloads {
    static final int PAUSE = 40;

    final URI url;
    final List<String> prefixes;

    Workloads(String[] args) {
        url = URI.create(args[0]);
        prefixes = List.of(args).subList(1, args.length);
    }

    abstract long incr(String key);

    abstract void push(String key, String job);

    abstract void publish(String channel, String message);

    abstract void spublish(String channel, String message);

    /** Increments the keys in one pipeline, and returns a way to get each reply. */
    abstract List<Callable<Long>> pipeline(List<String> keys);

    /** Returns a call that waits for a job, and returns null after two seconds. */
    abstract Callable<String> newWorker(String key);

    /** Starts the subscribers. */
    abstract void subscribe();

    /** Returns null if the cluster has no password. */
    String password() {
        return url.getUserInfo() == null ? null : url.getUserInfo().split(":")[1];
    }

    void run() throws Exception {
        subscribe();
        send("counter", (prefix, n) -> incr(prefix + "counter"));
        send("producer", (prefix, n) -> { push(prefix + "jobs", n); return n; });
        send("publisher", (prefix, n) -> { publish(prefix + "plain", n); return n; });
        send("spublisher", (prefix, n) -> { spublish(prefix + "sharded", n); return n; });
        repeat(2 * PAUSE, this::sendPipeline);
        for (String prefix : prefixes) {
            Callable<String> pop = newWorker(prefix + "jobs");
            repeat(0, () -> {
                Object job = attempt(pop);
                if (job != null) report("worker", prefix, job);
                if (job instanceof Exception) sleep(PAUSE);
            });
        }
        System.in.read();
        Runtime.getRuntime().halt(0);
    }

    void send(String workload, BiFunction<String, String, Object> command) {
        long[] rounds = {0};
        repeat(0, () -> {
            String n = Long.toString(++rounds[0]);
            for (String prefix : prefixes) {
                long began = System.nanoTime();
                report(workload, prefix, attempt(() -> command.apply(prefix, n)), began);
                sleep(PAUSE);
            }
        });
    }

    @SuppressWarnings("unchecked")
    void sendPipeline() {
        long began = System.nanoTime();
        Object replies = attempt(() -> pipeline(prefixes.stream().map(prefix -> prefix + "pipeline").toList()));
        for (int i = 0; i < prefixes.size(); i++) {
            Object result = replies instanceof Exception ? replies : attempt(((List<Callable<Long>>) replies).get(i));
            report("pipeline", prefixes.get(i), result, began);
        }
    }

    /** Returns the call's result or its exception. */
    static Object attempt(Callable<?> call) {
        try {
            return call.call();
        } catch (Exception e) {
            return e;
        }
    }

    static void report(String workload, String prefix, Object result) {
        report(workload, prefix, result, System.nanoTime());
    }

    static void report(String workload, String prefix, Object result, long began) {
        long ms = (System.nanoTime() - began) / 1_000_000;
        String rest = result instanceof Exception ? "0 " + ms + " " + result : result + " " + ms;
        System.out.println(workload + " " + prefix + " " + rest.replace('\n', ' '));
    }

    static void repeat(int pause, Runnable step) {
        new Thread(() -> {
            for (;; sleep(pause)) step.run();
        }).start();
    }

    static void sleep(int ms) {
        LockSupport.parkNanos(ms * 1_000_000L);
    }
}
