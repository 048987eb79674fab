package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/datasync"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// syncSide is a cluster or standalone server of a test.
type syncSide struct {
	t       *testing.T
	servers []*testserver.Server
	client  redis.UniversalClient
	front   string // the address for the tools, if it is not that of the first server
}

// startSyncSide starts a standalone server if shards is 0.
func startSyncSide(t *testing.T, shards, replicas int, args ...string) *syncSide {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	args = append(args, "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "16mb")
	d := &syncSide{t: t}
	if shards == 0 {
		d.servers = []*testserver.Server{testserver.Start(t, bin, testserver.Options{Args: args})}
		d.client = redis.NewClient(&redis.Options{Addr: d.addr(), ReadTimeout: time.Minute})
	} else {
		d.servers = testserver.StartNodes(t, bin, shards*(1+replicas), slices.Concat(steadyTimeout, args)...)
		create := []string{"create", "--yes", "--replicas", fmt.Sprint(replicas)}
		for _, s := range d.servers {
			create = append(create, s.Addr)
		}
		got := run(t, create...)
		require.Zero(t, got.status, got)
		d.client = redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{d.addr()}, ReadTimeout: time.Minute})
	}
	t.Cleanup(func() { d.client.Close() })
	return d
}

func (d *syncSide) addr() string { return cmp.Or(d.front, d.servers[0].Addr) }

func (d *syncSide) do(s *testserver.Server, args ...string) testserver.Value {
	d.t.Helper()
	v, err := s.Do(args...)
	require.NoError(d.t, err)
	require.False(d.t, v.IsError(), v.Str)
	return v
}

func (d *syncSide) withRole(role string) []*testserver.Server {
	return slices.DeleteFunc(slices.Clone(d.servers), func(s *testserver.Server) bool { return d.do(s, "ROLE").Elems[0].Str != role })
}

func (d *syncSide) onPrimaries(args ...string) {
	for _, s := range d.withRole("master") {
		d.do(s, args...)
	}
}

// reopen lets the source of a cutover accept writes again.
func (d *syncSide) reopen() {
	d.t.Helper()
	succeed(d.t, "allow-writes", d.servers[0].Addr)
	d.onPrimaries("CLIENT", "UNPAUSE")
}

func (d *syncSide) failOver() {
	got := run(d.t, "failover", d.withRole("slave")[0].Addr, "--yes")
	require.Zero(d.t, got.status, got)
}

// contents returns the keys of database 0 with their values and TTLs, and the function libraries of the primaries.
func (d *syncSide) contents() map[string]string {
	all := map[string]string{}
	for _, s := range d.withRole("master") {
		c, err := client.Dial(d.t.Context(), s.Addr, client.Credentials{})
		require.NoError(d.t, err)
		libraries, err := (&topology.Node{Conn: c}).Libraries()
		require.NoError(d.t, err)
		all[fmt.Sprint(libraries)] = "libraries"
		for _, key := range d.do(s, "KEYS", "*").Elems {
			replies, err := c.All([]string{"DUMP", key.Str}, []string{"PEXPIRETIME", key.Str})
			require.NoError(d.t, err)
			all[key.Str] = fmt.Sprint(replies)
		}
		c.Close()
	}
	return all
}

// write makes writes that must not be applied twice, until stop is called.
func (d *syncSide) write() (stop func()) {
	ctx, cancel := context.WithCancel(d.t.Context())
	var writing sync.WaitGroup
	writing.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			tag := fmt.Sprintf("{%d}", i%50)
			_, _ = d.client.TxPipelined(ctx, func(p redis.Pipeliner) error { // Failovers cause errors.
				p.Incr(ctx, tag+"counter")
				p.PExpire(ctx, tag+"counter", time.Hour)
				p.Append(ctx, tag+"text", "x")
				return nil
			})
			d.client.Eval(ctx, "redis.call('rpush', KEYS[1], ARGV[1]) redis.call('ltrim', KEYS[1], -20, -1)", []string{tag + "list"}, i)
			time.Sleep(2 * time.Millisecond)
		}
	})
	return func() { cancel(); writing.Wait() }
}

// runningSync is sync --json in the background.
type runningSync struct {
	t         *testing.T
	input     io.Writer
	interrupt func()
	events    chan syncEvent
	status    int // valid when events is closed
	stderr    bytes.Buffer
}

func startSync(t *testing.T, target, source *syncSide, args ...string) *runningSync {
	ctx, cancel := context.WithCancel(t.Context())
	stdin, input := io.Pipe()
	output, stdout := io.Pipe()
	r := &runningSync{t: t, input: input, interrupt: cancel, events: make(chan syncEvent, 1000)}
	go func() {
		defer stdout.Close()
		r.status = Run(ctx, append([]string{"sync", target.addr(), "--from", source.addr(), "--json"}, args...),
			Streams{In: stdin, Out: stdout, Err: &r.stderr, Getenv: func(string) string { return "" }})
		stdin.Close()
	}()
	go func() {
		defer close(r.events)
		for lines := bufio.NewScanner(output); lines.Scan(); {
			var e syncEvent
			if json.Unmarshal(lines.Bytes(), &e) == nil {
				r.events <- e
			}
		}
	}()
	t.Cleanup(func() { cancel(); input.Close(); r.wait() })
	return r
}

func (r *runningSync) sayYes() {
	_, err := io.WriteString(r.input, "yes\n")
	require.NoError(r.t, err)
}

// await returns the next event of a kind whose message or error contains text.
func (r *runningSync) await(event, text string) syncEvent {
	r.t.Helper()
	for limit := time.After(poll.Limit); ; {
		select {
		case e, ok := <-r.events:
			if !ok {
				r.t.Fatalf("sync ended before %s %q: %s", event, text, &r.stderr)
			}
			if e.Event == event && strings.Contains(e.Message+e.Error, text) {
				return e
			}
			if e.Message != "" {
				r.t.Log(e.Message)
			}
		case <-limit:
			r.t.Fatalf("no event %s %q", event, text)
		}
	}
}

// awaitNoLag waits for a report after those that have been printed.
func (r *runningSync) awaitNoLag() {
	for len(r.events) > 0 {
		<-r.events
	}
	for r.await("progress", "").Shards[0].Lag > 0 {
	}
}

func (r *runningSync) wait() int {
	for range r.events {
	}
	return r.status
}

func awaitSameContents(t *testing.T, source, target *syncSide) {
	t.Helper()
	poll.Passes(t, func(t *poll.Attempt) { require.Equal(t, source.contents(), target.contents()) })
}

const syncTestLibrary = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"

// A key whose TTL the source extends must survive on a target that gets the extension too late.
func TestSyncKeepsExtendedKeys(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{"import mode": nil, "shifted TTLs": {"--rename-command", "CONFIG", ""}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source, target := startSyncSide(t, 0, 0, "--enable-debug-command", "yes"), startSyncSide(t, 0, 0, args...)
			from, to := source.servers[0], target.servers[0]
			source.do(from, "HSET", "hash", "a", "1", "b", "2")
			source.do(from, "HPEXPIREAT", "hash", "4102444800000", "FIELDS", "1", "a")
			r := startSync(t, target, source, "--yes")
			r.await("synced", "")
			require.Equal(t, "0", waitForReplicas(t, from), "sync must not satisfy WAIT")

			// The source has expired the key logically, but its deletion is not in the stream yet.
			source.do(from, "DEBUG", "SET-ACTIVE-EXPIRE", "0")
			source.do(from, "SET", "late", "1", "PX", "1")
			source.do(from, "SET", "counter", "1", "PX", "3600000")
			poll.Equal(t, "1", func() string { return target.do(to, "EXISTS", "counter").Str })
			target.do(to, "EXISTS", "late")
			require.Contains(t, target.do(to, "INFO", "keyspace").Str, "keys=3,")

			r.interrupt()
			r.await("stopped", "")
			require.Zero(t, r.wait())
			poll.Equal(t, "0", func() string { return target.do(to, "EXISTS", "late").Str })
			for _, read := range [][]string{{"PEXPIRETIME", "counter"}, {"HPEXPIRETIME", "hash", "FIELDS", "2", "a", "b"}} {
				require.Equal(t, source.do(from, read...), target.do(to, read...))
			}
		})
	}
}

// waitForReplicas returns the reply of WAIT after a write.
func waitForReplicas(t *testing.T, s *testserver.Server) string {
	c, err := client.Dial(t.Context(), s.Addr, client.Credentials{})
	require.NoError(t, err)
	defer c.Close()
	replies, err := c.All([]string{"SET", "k", "v"}, []string{"DEL", "k"}, []string{"WAIT", "1", "300"})
	require.NoError(t, err)
	return replies[2].Str
}

func TestSyncRefusesAndStops(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	single, cluster := startSyncSide(t, 0, 0), startSyncSide(t, 3, 0)
	refused := func(want string, args ...string) {
		t.Helper()
		got := run(t, append([]string{"sync"}, args...)...)
		require.NotZero(t, got.status)
		require.Contains(t, got.err, want)
	}
	require.NoError(t, cluster.client.Set(t.Context(), "old", "1", 0).Err())
	single.onPrimaries("SET", "large", strings.Repeat("0123456789", 200_000))
	refused("--from HOST:PORT is required", cluster.addr())
	refused("--pause requires --cutover", cluster.addr(), "--from", single.addr(), "--pause", "5")
	refused("require --from-tls", cluster.addr(), "--from", single.addr(), "--from-insecure")
	refused("both the source and the target", cluster.addr(), "--from", cluster.servers[1].Addr, "--replace", "--yes")
	refused("the target is not empty", cluster.addr(), "--from", single.addr(), "--yes")
	refused("the answer was not yes", cluster.addr(), "--from", single.addr(), "--replace")
	cluster.onPrimaries("CONFIG", "SET", "maxmemory", "1000")
	refused("maxmemory", cluster.addr(), "--from", single.addr(), "--replace", "--yes")
	cluster.onPrimaries("CONFIG", "SET", "maxmemory", "0")
	require.Equal(t, "1", cluster.client.Get(t.Context(), "old").Val())

	r := startSync(t, cluster, single, "--replace", "--yes")
	r.await("synced", "")
	single.onPrimaries("MSET", "a", "1", "b", "2", "c", "3")
	single.onPrimaries("DEL", "b", "c")
	single.onPrimaries("FUNCTION", "LOAD", syncTestLibrary)
	awaitSameContents(t, single, cluster)
	single.onPrimaries("RENAME", "a", "b")
	e := r.await("notice", "RENAME: its keys are in several slots")
	require.Equal(t, datasync.Streaming, e.Shards[0].State)
	awaitSameContents(t, single, cluster)
	r.awaitNoLag()
	r.interrupt()
	require.Len(t, r.await("stopped", "").Warnings, 1)
	require.Zero(t, r.wait())

	r = startSync(t, single, cluster, "--replace", "--yes")
	r.await("synced", "")
	awaitSameContents(t, cluster, single)
	got := run(t, "reshard", cluster.addr(), "--from", cluster.servers[0].Addr, "--to", cluster.servers[1].Addr, "--slots", "1", "--yes")
	require.Zero(t, got.status, got)
	r.await("error", "being resharded")
	require.Equal(t, exitProblems, r.wait())
}

// One script makes more keys stale than sync holds in memory.
func TestSyncCopiesManyKeysAgain(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 3, 0)
	const rename = "for i = 1, ARGV[1] do local k = string.rep('k', 4000) .. i redis.call('set', k, i) redis.call('rename', k, k .. 'b') end"
	r := startSync(t, target, source, "--yes", "--rate", "10")
	r.await("synced", "")
	source.onPrimaries("EVAL", rename, "0", "500")
	for r.await("progress", "").Shards[0].Pending == 0 {
	}
	r.interrupt()
	r.await("error", "keys waited to be copied again")
	require.Equal(t, exitProblems, r.wait())

	r = startSync(t, target, source, "--cutover", "--replace", "--rate", "0")
	r.sayYes()
	r.await("synced", "")
	source.onPrimaries("EVAL", rename, "0", "4000")
	source.onPrimaries("APPEND", strings.Repeat("k", 4000)+"4000b", "x")
	r.sayYes()
	require.Equal(t, 1, r.await("cutover", "").Shards[0].Copies)
	requireSameData(t, source, target)
}
