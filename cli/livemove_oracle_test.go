//go:build oracle

package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/datasync"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

const (
	movePatience = 3 * time.Minute
	moveLibrary  = "#!lua name=moved\nredis.register_function('bump', function(keys) return redis.call('INCRBY', keys[1], 3) end)"
)

// mixedWrites are the operations of a workload. $k is one of a few keys for the operation, $n a number below 100,
// $u a unique number and $read the script readThen.
var mixedWrites = []string{
	"INCR $k",
	"INCRBYFLOAT $k 0.25",
	"APPEND $k $n",
	"RPUSH $k $n a; LPOP $k; LTRIM $k -300 -1",
	"LPUSH $k $n; LMOVE $k {$k}done RIGHT LEFT",
	"SADD $k $n a$n; SPOP $k",
	"ZINCRBY $k 1.5 m$n; ZADD $k $n top; ZPOPMIN $k",
	"PFADD $k $n; PFCOUNT $k",
	"XADD $k MAXLEN ~ 150 * n $n",
	"XGROUP CREATE $k g 0 MKSTREAM; XADD $k * n $n; XADD $k * m $n; XREADGROUP GROUP g c$n COUNT 1 STREAMS $k >; XAUTOCLAIM $k g other 0 0 COUNT 1",
	"XGROUP CREATE $k g 0 MKSTREAM; XADD $k * n $n; EVAL $read 1 $k XACK $k g",
	"EVAL redis.call('RPUSH',KEYS[2],redis.call('INCR',KEYS[1]),redis.call('TIME')[2]) 2 $k {$k}log",
	"FCALL bump 1 $k",
	"MULTI; INCR $k; HINCRBY {$k}h f$n 1; EXEC",
	"SET $k $n EX 3600",
	"SET $k $n PX 1$n",
	"INCR $k; PEXPIRE $k 2$n",
	"SET $k 1 PX 30; INCR $k; PERSIST $k",
	"SET $k $n; GETEX $k EX 7200; RENAME $k {$k}renamed",
	"HSET $k f$n v keep v; HPEXPIRE $k 3600000 FIELDS 1 f$n",
	"HSETEX $k PX 2$n FIELDS 1 f$n 1; HINCRBY $k f$n 1; HSETEX $k EX 3600 FIELDS 1 long $n",
	"MSETEX 2 $k $n {$k}b $n EX 3600",
	"SET $k a; SET $k b$n IFEQ a",
}

// productWrites are operations that only one of the oracles has.
var productWrites = map[string][]string{
	"redis88": {
		"SET $k $n; DELEX $k IFNE 7; SET {$k}b $n; DELEX {$k}b IFEQ 7",
		"INCREX $k BYINT 2 EX 3600",
		"XADD $k IDMP p $u * n $n; XADD $k IDMP p $u * n $n",
		"XGROUP CREATE $k g 0 MKSTREAM; XADD $k * n $n; EVAL $read 1 $k XACKDEL $k g DELREF IDS 1",
		"XGROUP CREATE $k g 0 MKSTREAM; XADD $k * n $n; EVAL $read 1 $k XDELEX $k KEEPREF IDS 1",
		"XGROUP CREATE $k g 0 MKSTREAM; XADD $k * n $n; EVAL $read 1 $k XNACK $k g FAIL IDS 1",
	},
	"valkey91": {"SET $k $n; DELIFEQ $k $n; SET {$k}b $n; DELIFEQ {$k}b 7"},
}

// writesFor returns the operations for a move between an oracle and our nodes.
func writesFor(oracle string) []string { return slices.Concat(mixedWrites, productWrites[oracle]) }

// readThen reads an entry of a stream, and runs the command in ARGV with the entry's ID appended.
const readThen = `local read = redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', KEYS[1], '>')
table.insert(ARGV, read[1][2][1][1])
return redis.call(unpack(ARGV))`

// mixedLoad is a few clients that write until they are stopped, and carry on after a failover.
type mixedLoad struct {
	done atomic.Int64 // operations that succeeded
	stop func()
}

func startMixedLoad(t *testing.T, writes []string, servers []*testserver.Server) *mixedLoad {
	const writers, keysEach = 4, 3 // Each writer has its own keys, because an operation relies on its earlier commands.
	l := &mixedLoad{}
	var clients []*routedClient
	var stopped atomic.Bool
	var running sync.WaitGroup
	for writer := range writers {
		c := newRoutedClient(t, servers...)
		clients = append(clients, c)
		running.Go(func() {
			for i := 0; !stopped.Load() && !t.Failed(); i++ {
				op := i % len(writes)
				key := fmt.Sprintf("op%d:%d", op, writer*keysEach+rand.IntN(keysEach))
				if mixedWrite(t, c, key, writes[op]) {
					l.done.Add(1)
				} else {
					c.disconnect(key) // A transaction may be open.
				}
				time.Sleep(writers * time.Millisecond)
			}
		})
	}
	l.stop = func() {
		stopped.Store(true)
		for _, c := range clients {
			c.close()
		}
		running.Wait()
	}
	t.Cleanup(l.stop)
	return l
}

// mixedWrite runs an operation on one connection, and reports whether it succeeded. It stops at the first error, and
// tolerates only those of a failover or a cutover.
func mixedWrite(t *testing.T, c *routedClient, key, operation string) bool {
	if v, err := c.do(key, "EXISTS", key); err != nil || v.IsError() { // This finds the owner.
		return false
	}
	operation = strings.NewReplacer("$n", strconv.Itoa(rand.IntN(100)), "$u", strconv.Itoa(rand.Int())).Replace(operation)
	for command := range strings.SplitSeq(operation, ";") {
		args := commandFor(key, command)
		if args[0] == "EVAL" && args[1] == "$read" {
			args[1] = readThen
		}
		v, err := c.doOnOwner(key, args...)
		if err != nil {
			return false
		}
		cause := strings.TrimPrefix(v.Str, "EXECABORT Transaction discarded because of: ") // if only EXEC is refused
		if code, _, _ := strings.Cut(cause, " "); v.IsError() && code != "BUSYGROUP" {
			if code != "CLUSTERDOWN" && code != "MOVED" && code != "NOREPLICAS" {
				t.Errorf("%q: %s", args, v.Str)
			}
			return false
		}
	}
	return true
}

// await waits for more successful operations.
func (l *mixedLoad) await(t *testing.T, operations int64) {
	t.Helper()
	goal := l.done.Load() + operations
	poll.Every(topology.PollEvery, movePatience).Until(t, func() bool { return l.done.Load() >= goal || t.Failed() })
	require.False(t, t.Failed())
}

// syncProcess is a running `cluster sync --cutover --json`.
type syncProcess struct {
	cmd    *exec.Cmd
	stdin  io.Writer
	events chan syncEvent
}

// startSyncProcess answers the first question.
func startSyncProcess(t *testing.T, target, source string, options ...string) *syncProcess {
	args := []string{"cluster", "sync", target, "--from", source, "--cutover", "--pause", "600000",
		"--watch-source", "0", "--json"}
	p := &syncProcess{cmd: exec.Command(serverBinary(t, "ours").Path, append(args, options...)...), events: make(chan syncEvent, 1<<16)}
	var stderr strings.Builder
	p.cmd.Stderr = &stderr
	stdout, err := p.cmd.StdoutPipe()
	require.NoError(t, err)
	p.stdin, err = p.cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, p.cmd.Start())
	go func() {
		defer close(p.events)
		for in := json.NewDecoder(bufio.NewReader(stdout)); ; {
			var e syncEvent
			if in.Decode(&e) != nil {
				return
			}
			p.events <- e
		}
	}()
	t.Cleanup(func() {
		_ = p.cmd.Process.Kill() // It has usually exited.
		_ = p.cmd.Wait()
		if t.Failed() {
			t.Logf("standard error of sync: %s", &stderr)
		}
	})
	p.confirm()
	return p
}

func (p *syncProcess) confirm() {
	_, _ = io.WriteString(p.stdin, "yes\n") // If sync has ended, await says why.
}

// await returns the next event of a kind.
func (p *syncProcess) await(t *testing.T, event string, limit time.Duration) syncEvent {
	t.Helper()
	var last syncEvent
	for timeout := time.After(limit); ; {
		select {
		case e, open := <-p.events:
			require.True(t, open, "sync ended before %q; its last event: %+v", event, last)
			require.Empty(t, e.Error)
			if last = e; e.Message != "" {
				t.Log(e.Message)
			}
			if e.Event == event {
				return e
			}
		case <-timeout:
			require.FailNow(t, "timeout", "no %q event; the last one: %+v", event, last)
		}
	}
}

func (p *syncProcess) cutOver(t *testing.T) syncEvent {
	t.Helper()
	p.confirm()
	e := p.await(t, "cutover", movePatience)
	require.NoError(t, p.cmd.Wait())
	return e
}

func loadMoveLibrary(t *testing.T, seed *testserver.Server) {
	got := run(t, "call", seed.Addr, "--only-primaries", "FUNCTION", "LOAD", moveLibrary)
	require.Zero(t, got.status, got)
}

func serverInfo(s *testserver.Server, field string) string {
	info, _ := s.Do("INFO") // The field is empty after an error.
	return client.InfoField(info.Str, field)
}

// moveNodeTimeout is a cluster-node-timeout at which a busy machine causes no failover.
const moveNodeTimeout = "60000"

func onAll(t *testing.T, servers []*testserver.Server, args ...string) {
	t.Helper()
	for _, s := range servers {
		_, err := s.Do(args...)
		require.NoError(t, err)
	}
}

// crashPrimary kills a primary, the first node if it is one, and waits for the automatic failover. It returns the other nodes.
func crashPrimary(t *testing.T, servers []*testserver.Server) []*testserver.Server {
	t.Helper()
	victim := slices.IndexFunc(servers, func(s *testserver.Server) bool { return serverInfo(s, "role") == "master" })
	require.GreaterOrEqual(t, victim, 0)
	rest := slices.Delete(slices.Clone(servers), victim, victim+1)
	id, err := servers[victim].Do("CLUSTER", "MYID")
	require.NoError(t, err)
	servers[victim].Crash()
	onAll(t, rest, "CONFIG", "SET", "cluster-node-timeout", "2000")
	poll.Every(topology.PollEvery, movePatience).Until(t, func() bool {
		return !slices.ContainsFunc(rest, func(s *testserver.Server) bool {
			owners, err := s.Do("CLUSTER", "SLOTS")
			if err != nil || strings.Contains(owners.String(), id.Str) {
				return true
			}
			state, _ := s.Do("CLUSTER", "INFO") // The field is empty after an error.
			return client.InfoField(state.Str, "cluster_slots_ok") != "16384" || client.InfoField(state.Str, "cluster_state") != "ok"
		})
	})
	onAll(t, rest, "CONFIG", "SET", "cluster-node-timeout", moveNodeTimeout)
	return rest
}

// TestLiveMoveAndBack moves three shards under mixed writes to four of ours while a primary of the source crashes, and then back.
func TestLiveMoveAndBack(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	for _, name := range []string{"redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ours := create(t, serverBinary(t, "ours"), 4, "0", "--cluster-node-timeout", moveNodeTimeout)
			old := createSynced(t, serverBinary(t, name), "--cluster-replica-validity-factor", "0")
			onAll(t, old, "CONFIG", "SET", "cluster-node-timeout", moveNodeTimeout)
			loadMoveLibrary(t, old[0])
			writes := writesFor(name)
			load := startMixedLoad(t, writes, old)
			load.await(t, 500)

			there := startSyncProcess(t, ours[0].Addr, old[0].Addr)
			before := there.await(t, "synced", movePatience)
			require.Len(t, before.Shards, 3)
			load.await(t, 300)
			old = crashPrimary(t, old)
			load.await(t, 500)
			after := there.cutOver(t)
			load.stop()
			require.False(t, slices.EqualFunc(before.Shards, after.Shards, func(a, b datasync.ShardProgress) bool { return a.Source == b.Source }), "no shard has a new primary")
			requireMoved(t, old[0], ours[0])
			requireNoImportMode(t, ours)

			load = startMixedLoad(t, writes, ours)
			load.await(t, 300)
			back := startSyncProcess(t, old[0].Addr, ours[0].Addr, "--replace")
			back.await(t, "synced", movePatience)
			load.await(t, 500)
			back.cutOver(t)
			load.stop()
			requireMoved(t, ours[0], old[0])
			requireNoImportMode(t, old)
		})
	}
}

func requireMoved(t *testing.T, source, target *testserver.Server) {
	t.Helper()
	result, _ := compareJSON(t, exitOK, source.Addr, target.Addr)
	require.Greater(t, result.SourceKeys, 5*len(mixedWrites))
}

func requireNoImportMode(t *testing.T, servers []*testserver.Server) {
	t.Helper()
	for _, s := range servers {
		v, err := s.Do("CONFIG", "GET", "import-mode")
		require.NoError(t, err)
		require.NotEqual(t, "yes", client.FieldOf(v, "import-mode"))
	}
}
