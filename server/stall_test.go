package server

import (
	"net"
	"net/http"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
)

// The watchdog's shortest limit applies.
var impatient = []string{"--cluster-node-timeout", "1000", "--shutdown-timeout", "0"}

// wedge takes a lock as a bug would, until release or the end of the test.
func (n *testNode) wedge(lock string) (release func()) {
	ks, slot := n.s.ks, n.slotOf("b")
	switch lock {
	case "slot":
		poll.Until(n.t, func() bool { return ks.TryLock(slot) })
		release = func() { ks.Unlock(slot) }
	case "gate":
		held, end := make(chan struct{}), make(chan struct{})
		go ks.Gate(func() { close(held); <-end })
		<-held
		release = func() { close(end) }
	case "pin":
		x := ks.NewExecutor("leak")
		x.Pin()
		go ks.Gate(func() {})
		release = func() { x.Unpin(); x.Close() }
	case "loop":
		end := make(chan struct{})
		n.s.loops[1].post(message{kind: messageCall, call: func() { <-end }})
		release = func() { close(end) }
	}
	release = sync.OnceFunc(release)
	n.t.Cleanup(release)
	return release
}

func TestStallIsReportedUntilItEnds(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for lock, why := range map[string]string{
		"slot": "the lock of slot 1252 is not released", // hash slot 3300, folded
		"gate": "the global lock is not released",
		"pin":  "the global lock is not granted",
		"loop": "an event loop is blocked",
	} {
		if lock == "loop" && !haveLoops {
			continue
		}
		t.Run(lock, func(t *testing.T) {
			t.Parallel()
			port := freePort(t)
			n := startQuietNode(t, append(impatient, "--metrics-port", port, "--bind", "127.0.0.1", "--requirepass", "secret")...)
			c := n.dial()
			require.Equal(t, "+OK", c.do("AUTH", "secret"))
			release := n.wedge(lock)
			poll.Until(t, func() bool { return n.s.stall() != "" })
			status, body := get(port, "/healthz")
			assert.Equal(t, http.StatusServiceUnavailable, status)
			assert.Equal(t, "execution_stalled: "+why+"\n", body)
			if lock == "slot" || lock == "pin" {
				assert.Equal(t, "-"+errStalled, c.do("PING"))
				assert.Equal(t, "-"+errStalled, n.dial().do("PING"), "without a password")
				assert.Contains(t, c.infoText("server"), "execution_stalled:1\r\nexecution_stalled_reason:"+why+"\r\n")
				assert.Contains(t, c.findings(), health.Stalled)
				assert.Equal(t, 1.0, sampleOf(t, scrape(t, port), "redis_execution_stalled"))
			}
			assert.Equal(t, lock == "gate", n.s.life.watchdog.Blocked())
			release()
			if lock == "gate" { // as after a long DEBUG SLEEP
				assert.Equal(t, "+PONG", c.do("PING"))
			}
			poll.Until(t, func() bool { status, _ := get(port, "/healthz"); return status == http.StatusOK })
			assert.Equal(t, "+PONG", c.do("PING"))
			assert.NotContains(t, c.infoText("server"), "execution_stalled")
			assert.False(t, n.s.life.watchdog.Blocked())
		})
	}
}

// startQuietNode starts a node that may still log when its test has ended.
func startQuietNode(t *testing.T, directives ...string) *testNode {
	return startNodeOn(quietTB{t}, nil, false, directives...)
}

type quietTB struct{ testing.TB }

func (quietTB) Log(...any) {}

// The test is not parallel, because the commands of other nodes in the process count as work.
func TestStalledNodeShutsDownWithItsAOF(t *testing.T) {
	testrun.Tier2(t)
	for _, lock := range []string{"slot", "gate", "pin"} {
		t.Run(lock, func(t *testing.T) {
			t.Parallel()
			n := startQuietNode(t, append(impatient, "--appendonly", "yes", "--appendfsync", "no", "--save", "3600 1")...)
			c := n.dial()
			c.awaitRewrite()
			require.Equal(t, "+OK", c.do("SET", "b", "acknowledged"))
			release := n.wedge(lock)
			require.ErrorContains(t, n.s.Shutdown(ShutdownFlags{}), "stopped without a final save")
			n.awaitExit()
			require.Error(t, n.s.Err())
			assert.NoFileExists(t, n.dir()+"/dump.rdb")
			if synced := n.s.aof.Synced(); lock == "pin" && synced == -1 {
				// A pin does not stop the teardown, which syncs the file, closes it and resets the offset.
				poll.Until(t, func() bool { return n.s.aof.Current() == nil })
			} else {
				assert.Equal(t, n.s.repl.Stream.Offset(), synced)
			}

			copied := t.TempDir()
			require.NoError(t, os.CopyFS(copied+"/appendonlydir", os.DirFS(n.appendDir())))
			assert.Equal(t, `$"acknowledged"`, n.again(t, false, "--appendonly", "yes", "--dir", copied).dial().do("GET", "b"))
			release()
			poll.Until(t, func() bool { return n.s.aof.Current() == nil }) // the teardown has continued
		})
	}
}

// outlast waits until the node is stalled, and then for longer than a deadlocked node would run.
func (n *testNode) outlast(t *testing.T) {
	poll.Until(t, func() bool { return n.s.stall() != "" })
	require.Never(t, func() bool { return ended(n.s.Done()) }, 3*time.Second, 50*time.Millisecond)
}

// The cases are not parallel, because the work of one would hide a mistake in another.
func TestShutdownWaitsForWork(t *testing.T) {
	testrun.Tier2(t)
	underGate := func(n *testNode, commands ...[]string) {
		c := n.dial()
		for _, args := range commands {
			c.send(args...)
		}
		poll.Until(n.t, n.s.ks.GatePending)
	}
	for name, begin := range map[string]func(t *testing.T, n *testNode) (finish func()){
		"computing": func(t *testing.T, n *testNode) func() {
			var begun, over atomic.Bool
			go n.s.ks.Gate(func() {
				for begun.Store(true); !over.Load(); {
					runtime.Gosched()
				}
			})
			poll.Until(t, begun.Load)
			return func() { over.Store(true) }
		},
		"MIGRATE in a transaction": func(t *testing.T, n *testNode) func() {
			target, err := net.Listen("tcp", "127.0.0.1:0")
			require.NoError(t, err)
			_, port, _ := net.SplitHostPort(target.Addr().String())
			underGate(n, []string{"MULTI"}, []string{"MIGRATE", "127.0.0.1", port, "b", "0", "3600000"}, []string{"EXEC"})
			silent, err := target.Accept()
			require.NoError(t, err)
			return func() { target.Close(); silent.Close() }
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := startQuietNode(t, append(impatient, "--save", "3600 1")...)
			require.Equal(t, "+OK", n.dial().do("SET", "b", "acknowledged"))
			finish := sync.OnceFunc(begin(t, n))
			defer finish()
			result := make(chan error, 1)
			go func() { result <- n.s.Shutdown(ShutdownFlags{}) }()
			n.outlast(t)
			finish()
			require.NoError(t, <-result)
			n.awaitExit()
			require.NoError(t, n.s.Err())
			assert.Equal(t, `$"acknowledged"`, n.again(t, false).dial().do("GET", "b"))
		})
	}
}

func TestShutdownThatFailsDuringAStallEndsWithIt(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 1, false)
	n := nodes[0]
	release := n.wedge("gate")
	poll.Until(t, func() bool { return n.s.stall() != "" })
	result := make(chan error, 1)
	go func() { result <- n.s.Shutdown(ShutdownFlags{Safe: true, Now: true}) }()
	poll.Until(t, func() bool { return n.s.life.leaving.deadline.Load() != nil })
	release()
	poll.Until(t, func() bool { return !n.s.life.leaving.underWay() })
	assert.Equal(t, errShutdownFailed, <-result)
}

func TestCloseOfAStalledNodeReturns(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startQuietNode(t, impatient...)
	require.Equal(t, "+PONG", n.dial().do("PING"))
	n.wedge("gate")
	n.s.Close()
	assert.ErrorContains(t, n.s.Err(), "the global lock is not released")
}

func TestStalledPrimaryLosesItsSlots(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, lock := range []string{"slot", "gate"} {
		t.Run(lock, func(t *testing.T) {
			t.Parallel()
			nodes, port := startCluster(t, 3, false, "--cluster-node-timeout", "3000"), freePort(t)
			replica := startNode(t, false, "--port", port, "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--cluster-node-timeout", "3000")
			p, r := nodes[0].dial(), replica.dial()
			require.Equal(t, "+OK", p.do("CONFIG", "SET", "repl-diskless-sync-delay", "0"))
			require.NoError(t, testserver.Replicate(replica, nodes[0]))
			for _, n := range nodes {
				n.dial().awaitNodesText("slave")
			}
			poll.Equal(t, "+OK", func() string { return p.do("SET", "b", "v") }, "the first write")
			poll.Equal(t, ":1", func() string { return r.do("DBSIZE") }, "the replica has it")
			nodes[0].wedge(lock)
			poll.Equal(t, `$"v"`, func() string { return r.do("GET", "b") }, "the replica serves the slot")
		})
	}
}

func TestLongWorkIsNoStall(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, begin := range map[string]func(t *testing.T, n *testNode){
		"busy script": func(t *testing.T, n *testNode) {
			n.dial().send("EVAL", endlessScript, "1", "b")
			n.awaitLongScripts(1)
			n.dial().send("GET", "b")
			n.dial().send("FLUSHALL")
		},
		"pause": func(t *testing.T, n *testNode) {
			require.Equal(t, "+OK", n.dial().do("CLIENT", "PAUSE", "3600000"))
			n.dial().send("GET", "b")
		},
		"save under the global lock": func(t *testing.T, n *testNode) {
			disk := n.s.fs.(*slowCreate)
			t.Cleanup(func() { close(disk.proceed) })
			n.dial().send("DEBUG", "RELOAD")
			poll.Until(t, n.s.ks.GatePending)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := startNodeOn(t, &slowCreate{vfs.OS, make(chan struct{})}, false, append(impatient, "--busy-reply-threshold", "0")...)
			begin(t, n)
			assert.Never(t, func() bool { return n.s.stall() != "" }, 5*time.Second, 50*time.Millisecond)
		})
	}
}

// slowCreate is a file system on which Create waits for proceed.
type slowCreate struct {
	vfs.FS
	proceed chan struct{}
}

func (d *slowCreate) Create(name string) (vfs.File, error) {
	<-d.proceed
	return d.FS.Create(name)
}

func TestShutdownDoesNotWaitForMigrate(t *testing.T) {
	t.Parallel()
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silent.Close()
	host, port, _ := net.SplitHostPort(silent.Addr().String())
	n := startQuietNode(t, append(impatient, "--save", "3600 1")...)
	c := n.dial()
	require.Equal(t, "+OK", c.do("SET", "k", "v"))
	c.send("MIGRATE", host, port, "k", "0", "600000")
	target, err := silent.Accept()
	require.NoError(t, err)
	defer target.Close()

	require.NoError(t, n.s.Shutdown(ShutdownFlags{}))
	n.awaitExit()
	require.NoError(t, n.s.Err())
	assert.Equal(t, `$"v"`, n.again(t, false).dial().do("GET", "k"))
}
