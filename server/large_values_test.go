package server

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
)

// largeValue returns n bytes that differ for each seed and offset.
func largeValue(seed, n int) string {
	var b strings.Builder
	filler := strings.Repeat(string(rune('a'+seed%26)), 500)
	for b.Len() < n {
		b.WriteString(strconv.Itoa(seed) + ":" + strconv.Itoa(b.Len()) + filler)
	}
	return b.String()[:n]
}

func (c *testClient) readsValue(want string) bool { return c.read() == `$"`+want+`"` }

func (c *testClient) hasValue(key, want string) bool {
	c.send("GET", key)
	return c.readsValue(want)
}

// Four requests are partly sent at all times, far enough that their buffers never shrink. The pool's
// used and spare bytes are its resident memory.
func TestLargeValuesStayWithinMaxmemory(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	if !haveLoops {
		t.Skip("only event loops take query buffers from the pool")
	}
	const limit, size, writers = 40 << 20, 3 << 20, 4
	n := startNode(t, false, "--maxmemory", strconv.Itoa(limit), "--maxmemory-policy", "allkeys-lru", "--maxmemory-eviction-tenacity", "100")
	value := largeValue(1, size)
	var clients [writers]*testClient
	var rest [writers]string
	for i := range 30 {
		at := i % writers
		if clients[at] == nil {
			clients[at] = n.dial()
		} else {
			clients[at].raw(rest[at])
			require.Equal(t, "+OK", clients[at].read())
			poll.Until(t, func() bool { return n.s.clientMemory() < writers*size }, "the buffer is freed")
		}
		request := encode("SET", fmt.Sprintf("key%02d", i), value)
		clients[at].raw(request[:size*2/3])
		rest[at] = request[size*2/3:]
		poll.Until(t, func() bool { return n.s.clientMemory() >= int64(min(i+1, writers))*size }, "the buffers are counted")
		m := n.s.ks.Memory()
		require.LessOrEqual(t, m.HeldBytes+m.SpareBytes, int64(limit+size+size/2), "request %d", i)
	}
	require.LessOrEqual(t, n.s.usedMemory(), int64(limit+size))

	for _, c := range clients {
		c.nc.Close()
	}
	require.Equal(t, "+OK", n.dial().do("FLUSHALL"))
	poll.Until(t, func() bool {
		m := n.s.ks.Memory()
		return m.HeldBytes+m.SpareBytes < size
	}, "the memory is returned")
}

// A long argument says nothing about the length of the next ones, or of the next request.
func TestQueryBufferEvictsNoMoreThanItNeeds(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const size = 4 << 20
	value := largeValue(1, size)
	mixed := []string{"EXISTS", value}
	for range 50 {
		mixed = append(mixed, strings.Repeat("k", 1000))
	}
	files := newCertificates(t)
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		for _, limit := range []string{"maxmemory", "maxmemory-clients"} {
			n := startTLS(start, files, "--maxmemory-policy", "allkeys-random")
			admin, room := n.dial(), int64(size*7/4)
			require.Equal(t, "+OK", admin.do("SET", "k", "v"))
			if limit == "maxmemory" {
				room += n.s.usedMemory()
			}
			require.Equal(t, "+OK", admin.do("CONFIG", "SET", limit, fmt.Sprint(room)))
			for _, c := range []*testClient{n.dial(), n.dialTLS()} {
				require.Equal(t, ":0", c.do(mixed...), limit)
				c.raw(encode("EXISTS", value) + encode("EXISTS", value[:50_000]))
				require.Equal(t, ":0:0", c.read()+c.read(), limit)
				require.Equal(t, "+PONG", c.do("PING"), limit)
			}
			require.Zero(t, admin.info("evicted_keys"), limit)
			require.Zero(t, admin.info("evicted_clients"), limit)
		}
	})
}

// A pipeline evicts before its first command is bound. The previous command's query buffer is gone by then.
func TestEvictionAfterLargeRequestInvalidates(t *testing.T) {
	t.Parallel()
	n := startNode(t, false, "--maxmemory-policy", "volatile-random")
	c := n.resp3()
	c.do("CLIENT", "TRACKING", "ON", "NOLOOP")
	c.do("SET", "k1", "v", "EX", "100000")
	c.do("GET", "k1")
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "maxmemory", fmt.Sprint(n.s.usedMemory()+6<<20)))
	poll.Until(t, func() bool { return !n.s.memory.working.Load() }, "background eviction has ended")
	require.Equal(t, ":13000000", c.do("SETRANGE", "k2", "10000000", largeValue(1, 3_000_000)))
	poll.Until(t, func() bool { return n.s.clientMemory() < 1<<20 }, "the buffer is freed")
	n.s.ks.GiveBack()
	c.raw(encode("EXISTS", "a") + encode("EXISTS", "b"))
	require.ElementsMatch(t, []string{":0", ":0", `>[$"invalidate" *[$"k1"]]`}, []string{c.read(), c.read(), c.read()})
}

func TestAnnouncedLengthTakesNoMemory(t *testing.T) {
	t.Parallel()
	onBothPorts(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--maxmemory", "20mb", "--maxmemory-policy", "allkeys-lru")
		admin := n.dial()
		require.Equal(t, "+OK", admin.do("SET", "k", "v"))
		const head = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500000000\r\n"
		for _, sent := range []int{0, 100_000} {
			n.dial().raw(head + strings.Repeat("x", sent))
			poll.Contains(t, fmt.Sprintf(" qbuf=%d ", len(head)+sent), func() string { return admin.do("CLIENT", "LIST") }, "the request is read")
			require.Less(t, n.s.clientMemory(), int64(1<<20))
		}
		require.Equal(t, `$"v"`, admin.do("GET", "k"))
	})
}

func TestStalledRequestShrinksAndContinues(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	if !haveLoops {
		t.Skip("only event loops shrink query buffers")
	}
	n := startNode(t, false)
	c, value := n.dial(), largeValue(1, 4<<20)
	request := encode("SET", "k", value)
	c.raw(request[:100_000])
	admin := n.dial()
	poll.Until(t, func() bool {
		return strings.Contains(admin.do("CLIENT", "LIST"), " qbuf=100000 ") && n.s.clientMemory() < 1<<20
	}, "the buffer shrinks")
	c.raw(request[100_000:])
	require.Equal(t, "+OK", c.read())
	require.True(t, c.hasValue("k", value))
}

// Each way of keeping an argument or a reply beyond its command is used while other clients reuse the buffers.
func TestLargeArgumentsOutliveTheirBuffers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	files := newCertificates(t)
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startTLS(start, files, "--appendonly", "yes", "--slowlog-log-slower-than", "0", "--slowlog-max-len", "10000", "--auto-aof-rewrite-percentage", "0")
		replica := start("--replicaof", "127.0.0.1", n.openPort("port"))
		admin := n.dial()
		n.online(1)
		var wg sync.WaitGroup
		for id, c := range []*testClient{n.dial(), n.dial(), n.dialTLS()} {
			subscriber, blocked := n.dial(), n.dial()
			key := "k" + strconv.Itoa(id)
			subscriber.do("SUBSCRIBE", key)
			wg.Go(func() {
				r := rand.New(rand.NewPCG(uint64(id), 1))
				for round, size := range []int{9_000, 70_000, 300_000, times(2_200_000, 400_000)}[:4-min(id, 1)] {
					v := func(i int) string { return largeValue(100*id+10*round+i, size+r.IntN(5000)) }
					values := []string{v(0), v(1), v(2), v(3), v(4), v(5), v(6)}
					blocked.raw(encode("BLPOP", key+"l", "0") + encode("ECHO", values[6]))
					c.raw(encode("SET", key, values[0], "EX", "10000") + encode("GET", key) +
						encode("MULTI") + encode("MSET", key, values[1], key+"b", values[2]) + encode("GET", key) + encode("EXEC") +
						encode("EVAL", "for i=1,100000 do end redis.call('SET',KEYS[1],ARGV[1]) return redis.call('GET',KEYS[1])", "1", key, values[3]) +
						encode("PUBLISH", key, values[4]) + encode("RPUSH", key+"l", values[5]) + encode("GET", key+"b"))
					assert.Equal(t, "+OK", c.read())
					assert.True(t, c.readsValue(values[0]), "SET")
					assert.Equal(t, "+OK+QUEUED+QUEUED", c.read()+c.read()+c.read())
					assert.True(t, strings.Contains(c.read(), values[1]), "EXEC")
					assert.True(t, c.readsValue(values[3]), "EVAL")
					assert.Equal(t, ":1:1", c.read()+c.read())
					assert.True(t, c.readsValue(values[2]), "MSET")
					assert.True(t, strings.Contains(subscriber.read(), values[4]), "PUBLISH")
					assert.True(t, strings.Contains(blocked.read(), values[5]), "BLPOP")
					assert.True(t, blocked.readsValue(values[6]), "ECHO behind BLPOP")
				}
			})
		}
		wg.Wait()
		require.Contains(t, admin.do("SLOWLOG", "GET", "-1"), largeValue(33, 100))
		digest, other := admin.do("DEBUG", "DIGEST"), replica.dial()
		poll.Until(t, func() bool { return other.do("DEBUG", "DIGEST") == digest }, "the replica has the same data")
		require.Equal(t, "+OK", admin.do("DEBUG", "LOADAOF"))
		require.Equal(t, digest, admin.do("DEBUG", "DIGEST"))
	})
}

// The socket takes only a part of the first reply, and the value changes before the client reads.
func TestLargeGetIsIsolatedFromLaterWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c, writer := n.dial(), n.dial()
		for i, size := range []int{50_000, 3 << 20} {
			value := largeValue(i, size)
			require.Equal(t, "+OK", writer.do("SET", "k", value))
			c.raw(encode("PING") + encode("GET", "k") + encode("GET", "none") + encode("GET", "k") +
				encode("CLIENT", "REPLY", "SKIP") + encode("GET", "k") + encode("INCR", "done"))
			poll.Until(t, func() bool { return writer.hasValue("done", strconv.Itoa(i+1)) }, "the pipeline has run")
			require.Equal(t, "+OK", writer.do("SET", "k", largeValue(9, size)))
			require.Equal(t, "+PONG", c.read())
			require.True(t, c.readsValue(value))
			require.Equal(t, writer.do("GET", "none"), c.read())
			require.True(t, c.readsValue(value))
			require.Equal(t, ":"+strconv.Itoa(i+1), c.read())
		}
		require.Contains(t, writer.do("COMMANDLOG", "GET", "1", "LARGE-REPLY"), `"GET"`)
		poll.Until(t, func() bool { return n.unsentBytes() == 0 }, "no output is left")
	})
}

func TestLargeGetWaitsForTheAOFWrite(t *testing.T) {
	t.Parallel()
	withStallFS(t, "no", func(t *testing.T, n *testNode, fs *stallfs.FS) {
		writer, reader, value := n.dial(), n.dial(), largeValue(1, 60_000)
		require.Equal(t, "+OK", writer.do("SET", "k", value))
		resume := fs.Writes.Stall(t)
		writer.raw(encode("APPEND", "k", "x") + encode("GET", "k"))
		poll.Until(t, fs.Writes.Reached)
		reader.send("GET", "k")
		require.True(t, writer.quiet() && reader.quiet())
		resume()
		require.Equal(t, ":60001", writer.read())
		require.True(t, writer.readsValue(value+"x") && reader.readsValue(value+"x"))
	})
}

// The value passes 16 MiB, where its length moves out of the entry's header.
func TestGrowingLargeString(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	c := n.dial()
	want := largeValue(1, 3<<20)
	require.Equal(t, "+OK", c.do("SET", "k", largeValue(2, len(want)+2000)))
	require.Equal(t, "+OK", c.do("SET", "k", want, "PXAT", "99999999999999")) // leaves old bytes behind the value
	for i, gap := range []int{1 << 20, 0, 11 << 20, 0, 2 << 20, 3 << 20} {
		part := largeValue(i, 100_000)
		want += strings.Repeat("\x00", gap) + part
		args := []string{"APPEND", "k", part}
		if gap > 0 {
			args = []string{"SETRANGE", "k", strconv.Itoa(len(want) - len(part)), part}
		}
		require.Equal(t, ":"+strconv.Itoa(len(want)), c.do(args...))
	}
	require.Equal(t, "+OK", c.do("SET", "want", want))
	require.Equal(t, c.do("DIGEST", "want"), c.do("DIGEST", "k"))
	require.Equal(t, ":99999999999999", c.do("PEXPIRETIME", "k"))

	offloaded := func() (sum int64) {
		(&collector{s: n.s}).onLoops(func(l *loop) { atomic.AddInt64(&sum, l.worker().meter.stats.Offloaded) })
		return sum
	}
	before := offloaded()
	c.do("APPEND", "k", "x")
	c.do("SETRANGE", "k", "18000000", "x")
	c.do("SETBIT", "k", "150000000", "1")
	c.do("BITFIELD", "k", "SET", "u8", "150000000", "1")
	require.Equal(t, before, offloaded(), "small changes of a large string stay on the loop")
}

// After a long request, a loop reads less at once. The stream is forwarded in the middle of rounds.
func TestLongAndShortRequestsAlternate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		stream := n.listenToStream()
		clients := []*testClient{n.dial(), n.dial(), n.dial(), n.dial()}
		for round, size := range []int{100_000, 200_000, 9_000, 70_000, 10} {
			var want []string
			for i, c := range clients {
				key, value := "k"+strconv.Itoa(i), largeValue(round+i, size)
				c.send("SET", key, value)
				want = append(want, "SET "+key+" "+value)
			}
			for _, c := range clients {
				require.Equal(t, "+OK", c.read())
				if round == 1 {
					c.raw(strings.Repeat(encode("PING"), 1000))
					for range 1000 {
						require.Equal(t, "+PONG", c.read())
					}
				}
			}
			got := slices.DeleteFunc(stream(), func(effect string) bool { return effect == "SELECT 0" })
			slices.Sort(got)
			require.True(t, slices.Equal(want, got), "the effects of round %d", round)
			for i := range clients {
				require.True(t, n.dial().hasValue("k"+strconv.Itoa(i), largeValue(round+i, size)))
			}
		}
	})
}
