//go:build integration

package proxied

import (
	"fmt"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

// count increments keys in pipelines until stop is closed, and requires that each reply follows the previous one.
func count(c *conn, stop <-chan struct{}, keys ...string) (done <-chan string) {
	result := make(chan string, 1)
	go func() {
		defer close(result)
		for n := 0; ; {
			select {
			case <-stop:
				return
			case <-time.After(time.Millisecond):
			}
			const depth = 20
			_ = c.SendRaw([]byte(strings.Repeat("INCR "+strings.Join(keys, "\r\nINCR ")+"\r\n", depth))) // or else Receive fails
			for range depth {
				n++
				for _, key := range keys {
					if v, err := c.Receive(); err != nil || v.Str != strconv.Itoa(n) {
						result <- fmt.Sprintf("increment %d of %s: %v, %v", n, key, v, err)
						return
					}
				}
			}
		}
	}()
	return result
}

func TestMigrationsAndManualFailoverAreADelay(t *testing.T) {
	t.Parallel()
	nodes := form(t, 4)
	nodes[3].replicate(nodes[1])
	db := nodes.databaseOn(2)
	stop := make(chan struct{})
	sharded, pinned := count(nodes[0].client(0), stop, "a", "b", "c"), count(nodes[1].client(db), stop, "a", "b")
	worker, watcher, subscriber := nodes[0].client(db), nodes[0].client(db), nodes[0].client(db)
	worker.send("BLPOP jobs 0")
	nodes[2].awaitInfo("blocked_clients", "1")
	watcher.expect("WATCH w", "+OK")
	subscriber.expect("SUBSCRIBE news", "*[...")

	nodes.move(slots.OfDatabase(db), nodes[2], nodes[0])
	subscriber.expect("PING", `*[$"pong" $""]`) // it has followed before the slot moves again
	nodes.move(slots.Of([]byte("b")), nodes[0], nodes[2])
	nodes.move(slots.OfDatabase(db), nodes[0], nodes[1])
	watcher.expect("MULTI;SET w 1;EXEC;EXISTS w", "+OK", "+QUEUED", "(null *)", ":0")
	subscriber.expect("PING", `*[$"pong" $""]`)
	watcher.expect("PUBLISH news moved", ":1")
	subscriber.receives(`*[$"message" $"news" $"moved"]`)

	nodes[3].do("CLUSTER FAILOVER")
	nodes[1].awaitInfo("role", "slave")

	// A migration key by key.
	slot := strconv.Itoa(int(slots.Of([]byte("a"))))
	nodes[0].do("CLUSTER SETSLOT " + slot + " IMPORTING " + nodes[2].id)
	nodes[2].do("CLUSTER SETSLOT " + slot + " MIGRATING " + nodes[0].id)
	nodes[2].do("MIGRATE 127.0.0.1 " + strconv.Itoa(nodes[0].Port) + " a 0 120000")
	nodes[1].client(0).expect("WATCH {a}2;MULTI;SET {a}2 1;EXEC", "+OK", "+OK", "+QUEUED", "*[+OK]")
	nodes[0].do("CLUSTER SETSLOT " + slot + " NODE " + nodes[0].id)

	watcher.expect("RPUSH jobs one", ":1")
	worker.receives(`*[$"jobs" $"one"]`)
	close(stop)
	require.Empty(t, <-sharded)
	require.Empty(t, <-pinned)
}

func TestFailedShard(t *testing.T) {
	t.Parallel()
	nodes := form(t, 4, "--cluster-require-full-coverage", "no", "--cluster-node-timeout", "2000")
	nodes[3].replicate(nodes[1])
	idle, waiting, other := nodes[0].client(0), nodes[0].client(0), nodes[0].client(0)
	idle.expect("SET c 1;WAIT 1 0", "+OK", ":1")
	waiting.expect("GET c", `$"1"`)
	for _, n := range []*node{nodes[0], nodes[2]} {
		poll.Until(t, func() bool { return len(n.do("CLUSTER REPLICAS "+nodes[1].id).Elems) == 1 }, "the replica to be known")
	}

	require.NoError(t, nodes[1].Signal(syscall.SIGSTOP))
	_, err := syscall.Wait4(nodes[1].PID(), nil, syscall.WUNTRACED, nil) // until all its threads have stopped
	require.NoError(t, err)
	waiting.send("GET b;INCR c")
	other.expect("SET a 1;SET b 1", "+OK", "+OK")
	require.NotEqual(t, "closed", waiting.next())
	waiting.receives("closed") // whether INCR was executed is not known
	nodes[1].Crash()
	idle.expect("GET c;WAIT 1 1", `$"1"`, ":0")

	// A shard without a replica makes its clients wait for twice the node timeout, once.
	nodes[2].Crash()
	idle.expect("GET a;GET a;DBSIZE;GET b", "-CLUSTERDOWN...", "-CLUSTERDOWN...", "-CLUSTERDOWN...", `$"1"`)
}

func TestBlockedStreamReaderMissesNothing(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	nodes[1].do("XADD c 1-1 f old")
	reader := nodes[0].client(0)
	reader.send("XREAD BLOCK 0 STREAMS c $")
	nodes[1].awaitInfo("blocked_clients", "1")
	// The proxy cannot repeat the command before the entry has been added.
	require.NoError(t, nodes[0].Signal(syscall.SIGSTOP))
	cluster{nodes[1], nodes[2]}.move(slots.Of([]byte("c")), nodes[1], nodes[2])
	id := nodes[2].do("XADD c * f new").Str
	require.NoError(t, nodes[0].Signal(syscall.SIGCONT))
	require.Contains(t, reader.next(), id)
}
