//go:build oracle

package scenarios

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/setup"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// TestRecommendedMemoryShare fills a synchronous shard to 95% of the recommended maxmemory. It then saves,
// resynchronizes and reshards under writes and queries, and logs each node's peak resident size. The nodes have
// $MEMORY_MIB each, enforced by a cgroup where the test can make one, and the further directives in $MEMORY_ARGS.
func TestRecommendedMemoryShare(t *testing.T) {
	if os.Getenv("MEMORY_MIB") == "" {
		t.Skip("a measurement: set MEMORY_MIB")
	}
	for name, documentEvery := range map[string]int{"mixed": 4, "documents": 1} {
		t.Run(name, func(t *testing.T) {
			s := startFullShard(t, int64(envNumber(t, "MEMORY_MIB", 1024))<<20, documentEvery)
			s.measure("fill", s.fill)
			stop := s.load()
			defer stop()
			s.measure("save", s.save)
			s.measure("resynchronization", s.resynchronize)
			s.measure("reshard", func() {
				s.moveSlots(s.primary, s.other)
				s.moveSlots(s.other, s.primary)
			})
			stop()
			s.await(s.replica, "the same data", func() bool {
				return s.do(s.replica, "DEBUG", "DIGEST") == s.do(s.primary, "DEBUG", "DIGEST")
			})
		})
	}
}

// fullShard is a primary with nearly all slots, its replica, and the primary of another shard.
type fullShard struct {
	t                       *testing.T
	primary, replica, other *testserver.Server
	limit                   int64
	documentEvery           int // one in so many keys is an indexed hash, and the others are strings
	keys                    int
	written, queries        atomic.Int64
}

const (
	batchKeys = 200
	// slowStep bounds each wait. A step handles the whole data set.
	slowStep = 10 * time.Minute
)

func startFullShard(t *testing.T, limit int64, documentEvery int) *fullShard {
	binary, err := testserver.Ours()
	require.NoError(t, err)
	start := func() *testserver.Server {
		args := []string{"--cluster-enabled", "yes", "--cluster-secret", strings.Repeat("s", 32),
			"--enable-debug-command", "yes"}
		for _, p := range setup.Recommended() {
			args = append(args, "--"+p.Name, p.Value)
		}
		inside := limitedTo(t, limit)
		if inside == nil {
			t.Log("the memory limit is not enforced")
		}
		args = append(args, "--maxmemory", fmt.Sprint(limit*setup.MemoryPercent/100),
			"--repl-backlog-size", fmt.Sprint(limit/100), "--repl-diskless-sync-delay", "0",
			"--cluster-node-timeout", "15000", "--cluster-allow-replica-migration", "no")
		args = append(args, strings.Fields(os.Getenv("MEMORY_ARGS"))...)
		return testserver.Start(t, binary, testserver.Options{Inside: inside, Args: args})
	}
	s := &fullShard{t: t, primary: start(), replica: start(), other: start()}
	s.limit, s.documentEvery = limit, documentEvery
	require.NoError(t, testserver.Form(testserver.SplitAt(slots.Count-1), s.primary, s.other, s.replica))
	require.NoError(t, testserver.Replicate(s.replica, s.primary))
	s.awaitInSync()
	for _, command := range []string{
		"CLUSTER VOTERS SET 3",
		"FT.CREATE docs ON HASH PREFIX 1 doc: SCHEMA body TEXT category TAG price NUMERIC SORTABLE",
	} {
		poll.Equal(t, "OK", func() string {
			v, err := s.primary.Do(strings.Fields(command)...)
			require.NoError(t, err)
			return v.Str
		}, command)
	}
	return s
}

func (s *fullShard) do(n *testserver.Server, command ...string) string {
	s.t.Helper()
	c, err := testserver.DialWithin(n.Addr, slowStep)
	require.NoError(s.t, err)
	defer c.Close()
	v, err := c.Do(command...)
	require.NoError(s.t, err)
	require.False(s.t, v.IsError(), "%s: %s", command, v.Str)
	return v.Str
}

func (s *fullShard) info(n *testserver.Server, field string) string {
	return client.InfoField(s.do(n, "INFO"), field)
}

func (s *fullShard) number(n *testserver.Server, field string) int64 {
	value, err := strconv.ParseInt(s.info(n, field), 10, 64)
	require.NoError(s.t, err, field)
	return value
}

func (s *fullShard) await(n *testserver.Server, what string, done func() bool) {
	s.t.Helper()
	for range poll.Every(100*time.Millisecond, slowStep) {
		if done() {
			return
		}
	}
	s.t.Fatalf("the server on port %d did not reach %s", n.Port, what)
}

func (s *fullShard) awaitInSync() {
	s.await(s.replica, "the in-sync set", func() bool {
		return s.info(s.replica, "master_link_status") == "up" && s.info(s.replica, "in_sync_member") == "1" &&
			s.number(s.primary, "master_repl_offset")-s.number(s.replica, "master_repl_offset") < 1<<20
	})
}

func (s *fullShard) awaitIndex(n *testserver.Server) {
	s.await(n, "a complete index", func() bool {
		state := s.info(n, "search_index_state")
		return state != "restoring" && state != "building"
	})
}

// measure runs a step, and requires that each node has left a twentieth of its memory to the kernel.
func (s *fullShard) measure(name string, step func()) {
	began, written, queries := time.Now(), s.written.Load(), s.queries.Load()
	step()
	var percents []int64
	for _, n := range []*testserver.Server{s.primary, s.replica, s.other} {
		percents = append(percents, 100*takePeak(s.t, n)/s.limit)
	}
	s.t.Logf("%s: peaks of primary, replica and other shard %v%%, %d MB written, %d queries, %.0f s", name, percents,
		(s.written.Load()-written)/1e6, s.queries.Load()-queries, time.Since(began).Seconds())
	for _, percent := range percents {
		require.Less(s.t, percent, int64(95), name)
	}
}

// write sends one batch of keys, and returns the first error reply.
func (s *fullShard) write(c *testserver.Conn, rng *rand.Rand, key func() int) (refusal string, err error) {
	var batch []byte
	for range batchKeys {
		i := key()
		var text strings.Builder
		for size := 100 + i*7919%900; text.Len() < size; {
			fmt.Fprintf(&text, "w%x ", rng.IntN(1+rng.IntN(50_000)))
		}
		if i%s.documentEvery != 0 {
			batch = testserver.AppendCommand(batch, "SET", "key:"+strconv.Itoa(i), text.String())
			continue
		}
		batch = testserver.AppendCommand(batch, "HSET", "doc:"+strconv.Itoa(i), "body", text.String(),
			"category", "c"+strconv.Itoa(rng.IntN(100)), "price", strconv.Itoa(rng.IntN(10_000)))
	}
	err = c.SendRaw(batch)
	for i := 0; i < batchKeys && err == nil; i++ {
		var v testserver.Value
		if v, err = c.Receive(); !v.IsError() {
			s.written.Add(int64(len(batch) / batchKeys))
		} else if refusal == "" && !strings.HasPrefix(v.Str, "MOVED") {
			refusal = v.Str
		}
	}
	return refusal, err
}

func (s *fullShard) fill() {
	c, err := testserver.DialWithin(s.primary.Addr, slowStep)
	require.NoError(s.t, err)
	defer c.Close()
	rng, full := rand.New(rand.NewPCG(1, 1)), s.number(s.primary, "maxmemory")*95/100
	for s.number(s.primary, "used_memory")-s.number(s.primary, "mem_not_counted_for_evict") < full {
		for range 10 {
			refusal, err := s.write(c, rng, func() int { s.keys++; return s.keys })
			require.NoError(s.t, err)
			require.Empty(s.t, refusal)
		}
	}
	s.awaitInSync()
	s.t.Logf("%d keys use %s", s.keys, s.info(s.primary, "used_memory_human"))
}

// load overwrites random keys with up to 10 MB/s on each primary, and sends queries. Error replies are expected while
// slots migrate or an index is built.
func (s *fullShard) load() (stop func()) {
	var clients sync.WaitGroup
	var stopped atomic.Bool
	repeat := func(n *testserver.Server, every time.Duration, do func(*testserver.Conn, *rand.Rand) error) {
		c, err := testserver.DialWithin(n.Addr, slowStep)
		require.NoError(s.t, err)
		rng := rand.New(rand.NewPCG(2, uint64(n.Port)))
		clients.Go(func() {
			defer c.Close()
			for tick := time.Tick(every); !stopped.Load(); <-tick {
				if err := do(c, rng); err != nil {
					s.t.Errorf("a client of port %d: %v", n.Port, err)
					return
				}
			}
		})
	}
	for _, n := range []*testserver.Server{s.primary, s.other} {
		repeat(n, 12*time.Millisecond, func(c *testserver.Conn, rng *rand.Rand) error {
			_, err := s.write(c, rng, func() int { return 1 + rng.IntN(s.keys) })
			return err
		})
	}
	repeat(s.primary, 200*time.Millisecond, func(c *testserver.Conn, rng *rand.Rand) error {
		v, err := c.Do("FT.SEARCH", "docs", fmt.Sprintf("w%x @price:[0 5000]", rng.IntN(1000)), "SORTBY", "price")
		if err == nil && !v.IsError() {
			s.queries.Add(1)
		}
		return err
	})
	return func() {
		stopped.Store(true)
		clients.Wait()
	}
}

func (s *fullShard) save() {
	nodes := []*testserver.Server{s.primary, s.replica}
	for _, command := range [][]string{{"BGSAVE", "SCHEDULE"}, {"BGREWRITEAOF"}} {
		for _, n := range nodes {
			s.awaitNoSnapshot(n)
			s.do(n, command...)
		}
	}
	for _, n := range nodes {
		s.awaitNoSnapshot(n)
		require.Positive(s.t, s.number(n, "rdb_saves"))
		require.Equal(s.t, "ok", s.info(n, "rdb_last_bgsave_status"))
		require.Equal(s.t, "ok", s.info(n, "aof_last_bgrewrite_status"))
	}
}

func (s *fullShard) awaitNoSnapshot(n *testserver.Server) {
	s.await(n, "the end of its snapshot", func() bool {
		return s.info(n, "rdb_bgsave_in_progress")+s.info(n, "aof_rewrite_in_progress")+
			s.info(n, "aof_rewrite_scheduled") == "000"
	})
}

// resynchronize first lets the replica leave the in-sync set, so that writes go on during the transfer.
func (s *fullShard) resynchronize() {
	syncs := s.number(s.primary, "sync_full")
	s.do(s.replica, "CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong")
	s.do(s.replica, "CLIENT", "KILL", "TYPE", "master")
	s.await(s.primary, "the end of the backlog", func() bool {
		return s.number(s.primary, "repl_backlog_first_byte_offset") > s.number(s.replica, "master_repl_offset")+1<<20
	})
	s.do(s.replica, "CONFIG", "SET", "masteruser", "", "masterauth", "")
	s.awaitInSync()
	s.awaitIndex(s.replica)
	require.Greater(s.t, s.number(s.primary, "sync_full"), syncs)
}

// moveSlots migrates a quarter of all slots.
func (s *fullShard) moveSlots(from, to *testserver.Server) {
	s.do(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "4095", "NODE", s.do(to, "CLUSTER", "MYID"))
	s.await(to, "the slots", func() bool {
		for line := range strings.Lines(s.do(to, "CLUSTER", "NODES")) {
			if strings.Contains(line, "myself") {
				return strings.Contains(line, " 0-") && !strings.Contains(line, "[")
			}
		}
		return false
	})
	s.awaitIndex(to)
	s.awaitInSync()
}
