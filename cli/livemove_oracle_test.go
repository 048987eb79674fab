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

	"clusternode/internal/testing/testserver"
)

const (
	movePatience = 3 * time.Minute
	moveLibrary  = "#!lua name=moved\nredis.register_function('bump', function(keys) return redis.call('INCRBY', keys[1], 3) end)"
)

// mixedWrites are the operations of a workload. $k is one of a few keys for the operation, $n a random number and $ack ackScript.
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
	"XGROUP CREATE $k g 0 MKSTREAM; XADD $k * n $n; EVAL $ack 1 $k",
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

// ackScript reads an entry of a stream and acknowledges it.
const ackScript = `local read = redis.call('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', KEYS[1], '>')
if read then redis.call('XACK', KEYS[1], 'g', read[1][2][1][1]) end`

// mixedLoad is a client that writes until it is stopped, and carries on after a failover.
type mixedLoad struct {
	done atomic.Int64 // operations that succeeded
	stop func()
}

func startMixedLoad(t *testing.T, servers []*testserver.Server) *mixedLoad {
	l, c := &mixedLoad{}, newRoutedClient(t, servers...)
	var stopped atomic.Bool
	var running sync.WaitGroup
	l.stop = func() {
		stopped.Store(true)
		c.close()
		running.Wait()
	}
	t.Cleanup(l.stop)
	running.Go(func() {
		for i := 0; !stopped.Load() && !t.Failed(); i++ {
			op := i % len(mixedWrites)
			if mixedWrite(t, c, fmt.Sprintf("op%d:%d", op, rand.IntN(12)), mixedWrites[op]) {
				l.done.Add(1)
			}
			time.Sleep(time.Millisecond)
		}
	})
	return l
}

// mixedWrite reports whether the operation succeeded. Only the errors of a failover are tolerated.
func mixedWrite(t *testing.T, c *routedClient, key, operation string) bool {
	if _, err := c.do(key, "EXISTS", key); err != nil { // This finds the owner for MULTI.
		return false
	}
	ok := true
	for command := range strings.SplitSeq(strings.ReplaceAll(operation, "$n", strconv.Itoa(rand.IntN(100))), ";") {
		args := commandFor(key, command)
		if args[0] == "EVAL" && args[1] == "$ack" {
			args[1] = ackScript
		}
		v, err := c.do(key, args...)
		if err != nil {
			return false
		}
		switch code, _, _ := strings.Cut(v.Str, " "); {
		case !v.IsError(), code == "BUSYGROUP":
		case slices.Contains([]string{"CLUSTERDOWN", "MOVED", "EXECABORT"}, code), !ok:
			ok = false
		default:
			t.Errorf("%q: %s", args, v.Str)
		}
	}
	return ok
}

// await waits for more successful operations.
func (l *mixedLoad) await(t *testing.T, operations int64) {
	t.Helper()
	goal := l.done.Load() + operations
	require.Eventually(t, func() bool { return l.done.Load() >= goal || t.Failed() }, movePatience, pollEvery)
	require.False(t, t.Failed())
}

// syncProcess is a running `cluster sync --cutover --json`.
type syncProcess struct {
	cmd    *exec.Cmd
	stdin  io.Writer
	events chan syncEvent
}

// startSyncProcess answers the first question.
func startSyncProcess(t *testing.T, target, source *testserver.Server, options ...string) *syncProcess {
	args := []string{"cluster", "sync", target.Addr, "--from", source.Addr, "--cutover", "--pause", "600000", "--json"}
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
	p.confirm(t)
	return p
}

func (p *syncProcess) confirm(t *testing.T) {
	_, err := io.WriteString(p.stdin, "yes\n")
	require.NoError(t, err)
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
	p.confirm(t)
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
	return infoField(info.Str, field)
}

// TestLiveMoveAndBack moves three shards under mixed writes to four of ours while a primary of the source crashes, and then back.
func TestLiveMoveAndBack(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// No node of ours fails, so a long timeout keeps a busy machine from making the cluster unavailable.
			ours := create(t, serverBinary(t, "ours"), 4, "0", "--cluster-node-timeout", "60000")
			old := createSynced(t, serverBinary(t, name), "--cluster-replica-validity-factor", "0")
			loadMoveLibrary(t, old[0])
			load := startMixedLoad(t, old)
			load.await(t, 500)

			there := startSyncProcess(t, ours[0], old[0])
			there.await(t, "synced", movePatience)
			load.await(t, 300)
			// The seed crashes, if it is still a primary.
			victim := slices.IndexFunc(old, func(s *testserver.Server) bool { return serverInfo(s, "role") == "master" })
			crashed := old[victim]
			crashed.Crash()
			old = slices.Delete(slices.Clone(old), victim, victim+1)
			require.Eventually(t, func() bool {
				return !slices.ContainsFunc(old, func(s *testserver.Server) bool {
					owners, err := s.Do("CLUSTER", "SLOTS")
					return err != nil || strings.Contains(owners.String(), " :"+strconv.Itoa(crashed.Port)+" ")
				}) && testserver.AwaitCluster(old, len(old)+1) == nil
			}, movePatience, pollEvery)
			load.await(t, 500)
			there.cutOver(t)
			load.stop()
			requireMoved(t, old[0], ours[0])

			got := run(t, "call", ours[0].Addr, "CONFIG", "GET", "import-mode")
			require.NotContains(t, got.out, "yes")
			for _, s := range old {
				_, err := s.Do("CLIENT", "UNPAUSE")
				require.NoError(t, err)
			}
			load = startMixedLoad(t, ours)
			load.await(t, 300)
			back := startSyncProcess(t, old[0], ours[0], "--replace")
			back.await(t, "synced", movePatience)
			load.await(t, 500)
			back.cutOver(t)
			load.stop()
			requireMoved(t, ours[0], old[0])
		})
	}
}

func requireMoved(t *testing.T, source, target *testserver.Server) {
	t.Helper()
	result, _ := compareJSON(t, exitOK, source.Addr, target.Addr)
	require.Greater(t, result.SourceKeys, 5*len(mixedWrites))
}
