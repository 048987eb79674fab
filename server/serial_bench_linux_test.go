package server

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/arena"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// BenchmarkSerial measures the parts of a SET that only one event loop can execute at a time; see
// docs/internals/parallelism.md. An operation is one command. The SET rows are the CPU time of a whole
// command, for comparison.
func BenchmarkSerial(b *testing.B) {
	if runtime.NumCPU() < 2 {
		b.Skip("needs two CPUs")
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(5)) // two threads, a loop, and the binary's two spare processors
	for _, pipeline := range []int{loadPipeline, 1} {
		b.Run(fmt.Sprint("SET/pipeline=", pipeline), func(b *testing.B) { setThroughSockets(b, pipeline) })
		b.Run(fmt.Sprint("append/pipeline=", pipeline), func(b *testing.B) { appendStep(b, pipeline).measure(b) })
	}
	for _, commands := range []int{1, loadRound, loadRound * loadPipeline, 8 * loadRound * loadPipeline} {
		b.Run(fmt.Sprint("replica/commands=", commands), func(b *testing.B) { replicaStep(b, commands).measure(b) })
		b.Run(fmt.Sprint("AOF/commands=", commands), func(b *testing.B) { aofStep(b, commands).measure(b) })
	}
	b.Run("arena", func(b *testing.B) { arenaStep(b).measure(b) })
	b.Run("maxmemory", func(b *testing.B) { maxmemoryStep(b).measure(b) })
	b.Run("apply", applyOnReplica)
}

var serialLoad = loopLoad{command: "SET", keys: 100_000, perCommand: 1}

// loneWord has a cache line of its own, even if the CPU fetches lines in pairs.
type loneWord struct {
	atomic.Int64
	_ [120]byte
}

// serialStep is one use of a shared resource. Its functions get the number of the thread, 0 or 1.
type serialStep struct {
	commands int              // how many commands one use serves
	prepare  func(thread int) // runs before each use and is not timed; may be nil
	timed    func(thread int)
}

// measure reports as ns/op the time of the step when two CPUs take turns. Each use then has to fetch the
// shared cache lines from the other CPU, as with many loops. local-ns/op is the time on one CPU.
func (s serialStep) measure(b *testing.B) {
	uses := max(b.N/s.commands, 2)
	b.ReportMetric(s.takeTurns(b, 1, uses), "local-ns/op")
	withLineTime(b, func() { b.ReportMetric(s.takeTurns(b, 2, uses), "ns/op") })
}

// withLineTime reports as ns/line how long a cache line takes from one CPU to the other, before and after f on
// average. That depends on whether they share a cache, which can change at any time in a virtual machine.
func withLineTime(b *testing.B, f func()) {
	if runtime.NumCPU() < 2 {
		f()
		return
	}
	word := new(loneWord)
	move := serialStep{commands: 1, timed: func(int) { word.Add(1) }}
	median := func() float64 {
		var times [5]float64
		for i := range times {
			times[i] = move.takeTurns(b, 2, 1000)
		}
		slices.Sort(times[:])
		return times[len(times)/2]
	}
	before := median()
	f()
	b.ReportMetric((before+median())/2, "ns/line")
}

// takeTurns returns the mean time per command in ns, without the time to read the clock.
func (s serialStep) takeTurns(b *testing.B, threads, uses int) float64 {
	turn, total, start := new(loneWord), new(loneWord), time.Now()
	onCPUs(b, threads, func(thread int) {
		var sum time.Duration
		for i := thread; i < uses; i += threads {
			for turn.Load() != int64(i) {
			}
			if s.prepare != nil {
				s.prepare(thread)
			}
			before := time.Since(start)
			began := time.Since(start)
			s.timed(thread)
			sum += time.Since(start) - began - min(began-before, time.Microsecond) // a longer reading was interrupted
			turn.Add(1)
		}
		total.Add(int64(sum))
	})
	return float64(total.Load()) / float64(uses*s.commands)
}

// onCPUs runs f on each of the first n CPUs at once.
func onCPUs(b *testing.B, n int, f func(cpu int)) {
	var done sync.WaitGroup
	for cpu := range n {
		done.Go(func() {
			runtime.LockOSThread() // the pinned thread ends with the goroutine
			assert.NoError(b, pinToCPU(cpu))
			f(cpu)
		})
	}
	done.Wait()
}

func startSerialNode(b *testing.B, directives ...string) (n *testNode, port string) {
	return startPort(b, false, append([]string{"--io-threads", "1", "--bind", "127.0.0.1"}, directives...)...)
}

func dialLoopback(b *testing.B, port string) *net.TCPConn {
	nc, err := net.Dial("tcp", "127.0.0.1:"+port)
	require.NoError(b, err)
	b.Cleanup(func() { nc.Close() })
	return nc.(*net.TCPConn)
}

func setEffects(commands int) []byte {
	return bytes.Repeat([]byte(encode("SET", "key:12345", "vvvvvvvvvvvvvvvv")), commands)
}

func appendStep(b *testing.B, commands int) serialStep {
	n, _ := startSerialNode(b)
	n.beginBacklog()
	n.s.repl.Stream.Append(0, 0, make([]byte, 2*n.s.repl.primary.BacklogSize())) // a full backlog reuses its blocks
	effects := setEffects(commands)
	return serialStep{commands: commands, timed: func(int) { n.s.repl.Stream.Append(0, 0, effects) }}
}

// forwardStep is the reply barrier's work for that many commands. drain empties the destination.
func forwardStep(b *testing.B, s *Server, commands int, drain func()) serialStep {
	workers, effects := [2]*worker{s.newWorker("first", nil), s.newWorker("second", nil)}, setEffects(commands)
	for _, w := range workers {
		b.Cleanup(w.x.Close)
	}
	return serialStep{
		commands: commands,
		prepare: func(int) {
			drain()
			s.repl.Stream.Append(0, 0, effects)
		},
		timed: func(thread int) {
			workers[thread].repl.wakes = true
			workers[thread].forwardStream()
			for s.clearedOffset() != noBarrier { // the writer goroutine has taken over
				time.Sleep(time.Microsecond)
			}
		},
	}
}

func aofStep(b *testing.B, commands int) serialStep {
	n, _ := startSerialNode(b)
	n.beginUnsyncedAOF()
	return forwardStep(b, n.s, commands, func() {})
}

// attachSink attaches a replica through TCP, and returns its socket and offset.
func attachSink(b *testing.B, n *testNode, port string) (descriptor, int64) {
	nc := dialLoopback(b, port)
	r := &fakeReplica{testClient: &testClient{t: b, nc: &testserver.Patient{Conn: nc, Wait: time.Minute}, in: bufio.NewReader(nc)}}
	r.send("PSYNC", "?", "-1")
	r.full()
	r.ack()
	poll.Until(b, func() bool { return len(n.s.repl.primary.Senders()) == 1 }, "the replica is online")
	return withoutPoller(b, nc), r.offset
}

func replicaStep(b *testing.B, commands int) serialStep {
	n, port := startSerialNode(b, "--repl-ping-replica-period", "3600")
	fd, offset := attachSink(b, n, port)
	buf := make([]byte, 1<<20)
	return forwardStep(b, n.s, commands, func() {
		for end := n.s.repl.Stream.Offset(); offset < end; {
			got, err := fd.Read(buf)
			if !assert.NoError(b, err) {
				return
			}
			offset += int64(got)
		}
	})
}

// withoutPoller replaces a connection with a blocking descriptor, so that input wakes no thread of the Go runtime.
func withoutPoller(b *testing.B, nc *net.TCPConn) descriptor {
	var fd int
	raw, err := nc.SyscallConn()
	require.NoError(b, err)
	require.NoError(b, raw.Control(func(old uintptr) { fd, err = unix.Dup(int(old)) }))
	require.NoError(b, err)
	b.Cleanup(func() { unix.Close(fd) })
	nc.Close()
	require.NoError(b, unix.SetNonblock(fd, false))
	return descriptor(fd)
}

// replaceBlock allocates and frees a block, as a SET does that changes the size of a value.
func replaceBlock(a *arena.Arena) {
	if r, _, err := a.Alloc(48, arena.Entry); err == nil {
		a.Free(r, arena.Entry)
	}
}

// arenaWithPage returns an arena in which replaceBlock does not need the pool.
func arenaWithPage(b *testing.B, s *Server) *arena.Arena {
	a := arena.New(s.ks.Pool())
	_, _, err := a.Alloc(48, arena.Entry)
	require.NoError(b, err)
	return a
}

func arenaStep(b *testing.B) serialStep {
	n, _ := startSerialNode(b)
	a := arenaWithPage(b, n.s)
	return serialStep{commands: 1, timed: func(int) { replaceBlock(a) }}
}

// maxmemoryStep checks the limit and changes the total. Each thread has its own arena.
func maxmemoryStep(b *testing.B) serialStep {
	n, _ := startSerialNode(b, "--maxmemory", "1gb", "--io-threads", "2")
	arenas := [2]*arena.Arena{arenaWithPage(b, n.s), arenaWithPage(b, n.s)}
	return serialStep{commands: 1, timed: func(thread int) {
		n.s.memory.gauge.roughlyOver(1 << 30)
		replaceBlock(arenas[thread])
	}}
}

// setThroughSockets reports the CPU time of a loop without a replication stream, whose TCP clients run on another CPU.
func setThroughSockets(b *testing.B, pipeline int) {
	n, port := startSerialNode(b)
	serialLoad.populate(n)
	l, input := n.s.loops[0], serialLoad.pipelines(pipeline)
	n.s.onLoop(nil, l, func() { assert.NoError(b, pinToCPU(1)) })
	cpuTime := func() int64 {
		var t unix.Timespec
		n.s.onLoop(nil, l, func() { assert.NoError(b, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t)) })
		return t.Nano()
	}
	var clients [loadRound]descriptor
	for i := range clients {
		clients[i] = withoutPoller(b, dialLoopback(b, port))
	}
	requests, replies, before := max(b.N/pipeline, 1), make([]byte, pipeline*len("+OK\r\n")), cpuTime()
	b.ResetTimer()
	onCPUs(b, 1, func(int) {
		var err error
		for i := 0; i < requests+loadRound && err == nil; i++ {
			fd := clients[i%loadRound]
			if i >= loadRound {
				_, err = io.ReadFull(fd, replies)
			}
			if i < requests && err == nil {
				_, err = unix.Write(int(fd), input[i%len(input)])
			}
		}
		assert.NoError(b, err)
	})
	b.ReportMetric(float64(cpuTime()-before)/float64(requests*pipeline), "ns/op")
}

// descriptor reads from a blocking socket.
type descriptor int

func (fd descriptor) Read(b []byte) (int, error) {
	n, err := unix.Read(int(fd), b)
	if n == 0 {
		return 0, io.EOF
	}
	return max(n, 0), err
}

// applyOnReplica measures the elapsed time in which a replica applies a stream that is always ahead of it.
func applyOnReplica(b *testing.B) {
	primary, port := startSerialNode(b)
	serialLoad.populate(primary)
	replica, _ := startSerialNode(b, "--replicaof", "127.0.0.1", port)
	synced(b, primary, replica)
	stream, input := primary.s.repl.Stream, serialLoad.pipelines(loadPipeline*loadRound)
	awaitLag := func(most int64) {
		for stream.Wake(); stream.Offset()-replica.s.repl.Stream.Offset() > most; {
			time.Sleep(time.Millisecond)
		}
	}
	b.ResetTimer()
	for i := range b.N / loadPipeline / loadRound {
		stream.Append(0, 0, input[i%len(input)])
		awaitLag(4 << 20)
	}
	awaitLag(0)
	b.StopTimer()
}
