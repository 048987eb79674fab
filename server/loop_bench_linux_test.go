package server

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/testing/poll"
)

// BenchmarkLoops compares one event loop with two. The load comes from within the process:
// each loop feeds prepared pipelines of 16 directly to a connection, so no CPU goes
// to a client. An operation is one command, and ns/op is elapsed time, so perfect
// scaling halves it. Two nodes with one loop each share nothing, and show what the machine allows.
func BenchmarkLoops(b *testing.B) {
	for _, load := range []loopLoad{
		{name: "GET", command: "GET", keys: 100_000, perCommand: 1},
		{name: "SET", command: "SET", keys: 100_000, perCommand: 1},
		{name: "SET-backlog", command: "SET", keys: 100_000, perCommand: 1, backlog: true},
		{name: "SET-backlog-unpipelined", command: "SET", keys: 100_000, perCommand: 1, backlog: true, unpipelined: true},
		{name: "SET-replica", command: "SET", keys: 100_000, perCommand: 1, replica: true},
		{name: "SET-replica-unpipelined", command: "SET", keys: 100_000, perCommand: 1, replica: true, unpipelined: true},
		{name: "SET-AOF", command: "SET", keys: 100_000, perCommand: 1, aof: true},
		{name: "SET-AOF-unpipelined", command: "SET", keys: 100_000, perCommand: 1, aof: true, unpipelined: true},
		{name: "SET-resize", command: "SET", keys: 100_000, perCommand: 1, resizes: true},
		{name: "SET-evict", command: "SET", keys: 100_000, perCommand: 1, resizes: true, evicts: true},
		{name: "GET-full", command: "GET", keys: 100_000, perCommand: 1, evicts: true},
		{name: "MGET10", command: "MGET", keys: 100_000, perCommand: 10},
		{name: "MSET10", command: "MSET", keys: 100_000, perCommand: 10},
		{name: "GET-one-key", command: "GET", keys: 1, perCommand: 1},
		{name: "SET-one-key", command: "SET", keys: 1, perCommand: 1},
	} {
		b.Run(load.name+"/one-loop", func(b *testing.B) { load.run(b, 1, 1) })
		b.Run(load.name+"/two-loops", func(b *testing.B) { load.run(b, 1, 2) })
		b.Run(load.name+"/two-nodes", func(b *testing.B) { load.run(b, 2, 1) })
	}
}

type loopLoad struct {
	name, command    string
	keys, perCommand int
	backlog          bool
	replica, aof     bool
	unpipelined      bool
	resizes          bool // values have random sizes, so that writes allocate
	evicts           bool // maxmemory is just above what the node uses at the start
}

const (
	loadPipeline = 16
	loadRound    = 32 // pipelines per round of a loop, as from that many clients
)

func (o loopLoad) run(b *testing.B, nodes, loops int) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(nodes*loops + 2)) // as in the binary
	var drivers []func()
	pipeline := loadPipeline
	if o.unpipelined {
		pipeline = 1
	}
	for range nodes {
		n, port := startPort(b, false, "--bind", "127.0.0.1", "--io-threads", fmt.Sprint(loops))
		admin := n.dial()
		o.populate(n)
		if o.evicts {
			require.Equal(b, "+OK", admin.do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", fmt.Sprint(n.s.usedMemory()+4096)))
		}
		if o.backlog {
			n.beginBacklog()
		}
		if o.aof {
			n.beginUnsyncedAOF()
		}
		var replicas []descriptor
		if o.replica {
			fd, _ := attachSink(b, n, port)
			replicas = append(replicas, fd)
		}
		for _, l := range n.s.loops {
			c, sinks := o.connect(b, l)
			sinks = append(sinks, replicas...)
			input, index := o.pipelines(pipeline), len(drivers)
			n.s.onLoop(nil, l, func() { assert.NoError(b, pinToCPU(index)) })
			drivers = append(drivers, func() { driveLoop(l, c, sinks, input, b.N/pipeline/loops/nodes) })
		}
		defer func() { require.Contains(b, admin.do("INFO", "stats"), "total_error_replies:0") }()
	}
	runtime.GC()
	withLineTime(b, func() {
		b.ResetTimer()
		var done sync.WaitGroup
		for _, drive := range drivers {
			done.Go(drive)
		}
		done.Wait()
		b.StopTimer()
	})
}

// connect makes a connection for a loop. Replies that wait at the barrier need a socket, whose other end it returns.
func (o loopLoad) connect(b *testing.B, l *loop) (c *conn, sinks []descriptor) {
	c = new(conn)
	var tr transport = &memory{limit: 1 << 30}
	if o.replica || o.aof {
		pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
		require.NoError(b, err)
		k := &sock{l: l, sysfd: pair[0]}
		b.Cleanup(func() {
			l.s.onLoop(nil, l, func() { k.closed = true })
			unix.Close(pair[0])
			unix.Close(pair[1])
		})
		c, tr, sinks = &k.conn, k, []descriptor{descriptor(pair[1])}
	}
	l.s.initConn(c, tr, &listener{Network: "unix"}, "test:0", "test:0")
	c.weight.accounting = &l.accounting
	return c, sinks
}

func (n *testNode) beginUnsyncedAOF() {
	require.Equal(n.t, "+OK", n.dial().do("CONFIG", "SET", "appendonly", "yes", "appendfsync", "no", "auto-aof-rewrite-percentage", "0"))
	poll.Until(n.t, n.s.aof.HoldsReplies, "the AOF has a base")
}

func (o loopLoad) populate(n *testNode) {
	require.Equal(n.t, "+OK", n.dial().do("DEBUG", "POPULATE", fmt.Sprint(o.keys), "key", "16"))
}

func (n *testNode) beginBacklog() {
	n.s.ks.Gate(func() { n.s.repl.Stream.Begin(n.s.cfg.Int("repl-backlog-size")) })
}

// allowedCPUs returns the CPUs that the process could use before any thread was pinned.
var allowedCPUs = sync.OnceValues(func() (set unix.CPUSet, err error) {
	err = unix.SchedGetaffinity(0, &set)
	return set, err
})

// pinToCPU binds the calling thread to the CPU with that index among those it may use.
func pinToCPU(index int) error {
	allowed, err := allowedCPUs()
	if err != nil {
		return err
	}
	var one unix.CPUSet
	index %= allowed.Count()
	for cpu := 0; ; cpu++ {
		if !allowed.IsSet(cpu) {
			continue
		}
		if index--; index < 0 {
			one.Set(cpu)
			return unix.SchedSetaffinity(0, &one)
		}
	}
}

// driveLoop has a loop execute n pipelines, and waits for the last. The loop discards what arrives at the sinks.
func driveLoop(l *loop, c *conn, sinks []descriptor, pipelines [][]byte, n int) {
	done, discarded := make(chan struct{}), make([]byte, 1<<20)
	var round func()
	round = func() {
		for _, fd := range sinks {
			_, _, _ = unix.Recvfrom(int(fd), discarded, unix.MSG_DONTWAIT|unix.MSG_TRUNC) // fails if there is nothing
		}
		left := n
		for range min(left, loadRound) {
			l.w.feed(c, pipelines[left%len(pipelines)])
			for c.parked != notParked { // the other loop had the slot for too long
				l.w.resume(c)
			}
			left--
		}
		if n = left; n == 0 {
			close(done)
			return
		}
		l.post(message{kind: messageCall, call: round})
	}
	l.post(message{kind: messageCall, call: round})
	<-done
}

// pipelines returns pipelines on random keys, about 100,000 keys in all.
func (o loopLoad) pipelines(length int) [][]byte {
	all := make([][]byte, 100_000/length/o.perCommand)
	for i := range all {
		for range length {
			args := []string{o.command}
			for range o.perCommand {
				args = append(args, fmt.Sprint("key:", rand.IntN(o.keys)))
				if o.resizes {
					args = append(args, strings.Repeat("v", 16+rand.IntN(200)))
				} else if strings.HasSuffix(o.command, "SET") {
					args = append(args, strings.Repeat("v", 16))
				}
			}
			all[i] = append(all[i], encode(args...)...)
		}
	}
	return all
}
