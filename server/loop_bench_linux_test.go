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
)

// BenchmarkLoops compares one event loop with two. The load comes from within the process:
// each loop feeds prepared pipelines of 16 to a connection without a socket, so no CPU goes
// to a client or to TCP. An operation is one command, and ns/op is elapsed time, so perfect
// scaling halves it. Two nodes with one loop each share nothing, and show what the machine allows.
func BenchmarkLoops(b *testing.B) {
	for _, load := range []loopLoad{
		{name: "GET", command: "GET", keys: 100_000, perCommand: 1},
		{name: "SET", command: "SET", keys: 100_000, perCommand: 1},
		{name: "SET-backlog", command: "SET", keys: 100_000, perCommand: 1, backlog: true},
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
}

const (
	loadPipeline = 16
	loadRound    = 32 // pipelines per round of a loop, as from that many clients
)

func (o loopLoad) run(b *testing.B, nodes, loops int) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(nodes*loops + 2)) // as in the binary
	var drivers []func()
	for range nodes {
		n := startNode(b, false, "--io-threads", fmt.Sprint(loops))
		admin := n.dial()
		require.Equal(b, "+OK", admin.do("DEBUG", "POPULATE", fmt.Sprint(o.keys), "key", "16"))
		if o.backlog {
			n.s.ks.Gate(func() { n.s.repl.Stream.Begin(n.s.cfg.Int("repl-backlog-size")) })
		}
		for _, l := range n.s.loops {
			input, index := o.pipelines(), len(drivers)
			n.s.onLoop(nil, l, func() { assert.NoError(b, pinToCPU(index)) })
			drivers = append(drivers, func() { driveLoop(l, input, b.N/loadPipeline/loops/nodes) })
		}
		defer func() { require.Contains(b, admin.do("INFO", "stats"), "total_error_replies:0") }()
	}
	runtime.GC()
	b.ResetTimer()
	var done sync.WaitGroup
	for _, drive := range drivers {
		done.Go(drive)
	}
	done.Wait()
	b.StopTimer()
}

// pinToCPU binds the calling thread to the CPU with that index among those it may use.
func pinToCPU(index int) error {
	var allowed, one unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		return err
	}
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

// driveLoop has a loop execute n pipelines, and waits for the last.
func driveLoop(l *loop, pipelines [][]byte, n int) {
	c, done := new(conn), make(chan struct{})
	l.s.initConn(c, &memory{limit: 1 << 30}, &listener{Network: "unix"}, "test:0", "test:0")
	var round func()
	round = func() {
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
func (o loopLoad) pipelines() [][]byte {
	all := make([][]byte, 100_000/loadPipeline/o.perCommand)
	for i := range all {
		for range loadPipeline {
			args := []string{o.command}
			for range o.perCommand {
				args = append(args, fmt.Sprint("key:", rand.IntN(o.keys)))
				if strings.HasSuffix(o.command, "SET") {
					args = append(args, strings.Repeat("v", 16))
				}
			}
			all[i] = append(all[i], encode(args...)...)
		}
	}
	return all
}
