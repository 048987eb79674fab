//go:build oracle

package scenarios

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestLinkCut breaks the link under writes: for five seconds, after which the replica goes on where it was, and for longer
// than the backlog remembers, after which it gets a new copy.
func TestLinkCut(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--repl-backlog-size", "1mb")
		replica := p.startReplica(t)
		fill(t, primary, mixed{keys: 500})
		l := newLink(t, primary.Addr)
		replica.followOver(l, primary)
		full, partial := primary.infoNumber("sync_full"), primary.infoNumber("sync_partial_ok")
		require.Equal(t, int64(1), full)

		w := primary.writing(func(i int64) []string { return []string{"RPUSH", "list", strconv.FormatInt(i, 10)} })
		w.goesOn(50)
		l.cut()
		time.Sleep(5 * time.Second)
		require.Equal(t, "down", replica.info("master_link_status"))
		l.mend()
		replica.linked()
		w.goesOn(50)
		w.stop()
		same(primary, replica)
		require.Greater(t, primary.infoNumber("sync_partial_ok"), partial)
		require.Equal(t, full, primary.infoNumber("sync_full"))

		l.cut()
		big := strings.Repeat("x", 100_000)
		for i := range 30 {
			primary.do("SET", "big:"+strconv.Itoa(i), big)
		}
		require.Greater(t, primary.infoNumber("repl_backlog_first_byte_offset"), replica.infoNumber("slave_repl_offset"))
		l.mend()
		replica.linked()
		same(primary, replica)
		require.Equal(t, full+1, primary.infoNumber("sync_full"))
		require.Equal(t, big, replica.do("GET", "big:29").Str)
	})
}

// TestLinkStalls keeps back all that the primary sends, without breaking anything: the replica gives the silent link up and asks
// again, in vain, until bytes flow; then it goes on where it was.
func TestLinkStalls(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--repl-ping-replica-period", "1")
		replica := p.startReplica(t, "--repl-timeout", "2")
		fill(t, primary, mixed{keys: 500})
		l := newLink(t, primary.Addr)
		replica.followOver(l, primary)
		asked := l.asked.Load()

		w := primary.writing(func(i int64) []string { return []string{"RPUSH", "list", strconv.FormatInt(i, 10)} })
		l.stall(true)
		replica.until("second attempt", func() bool { return l.asked.Load() >= asked+2 })
		require.Equal(t, "down", replica.info("master_link_status"))
		replica.logs("timeout: no data nor PING received")
		l.stall(false)
		replica.linked()
		w.goesOn(20)
		w.stop()
		same(primary, replica)
		require.Equal(t, "1", primary.info("sync_full"))
		require.Positive(t, primary.infoNumber("sync_partial_ok"))
		primary.await("connected_slaves", "1")
	})
}

// TestLinkFlaps breaks the link again and again, in the middle of snapshots and of the stream; in the end nothing is missing.
func TestLinkFlaps(t *testing.T) {
	t.Parallel()
	forPairs(t, somePairs, func(t *testing.T, p pair) {
		primary := p.startPrimary(t)
		replica := p.startReplica(t)
		fill(t, primary, mixed{keys: 5000, seed: 4})
		l := newLink(t, primary.Addr)
		l.slow(time.Millisecond)
		w := primary.writing(func(i int64) []string { return []string{"INCR", "counter"} })
		replica.do("REPLICAOF", "127.0.0.1", l.port())
		for i := range 12 {
			asked := l.asked.Load()
			replica.until("new attempt", func() bool {
				if l.asked.Load() > asked {
					return true
				}
				l.breakAll() // again: a connection may have been on its way
				return false
			})
			passed := l.back.Load()
			replica.until("some bytes more", func() bool {
				return l.back.Load() > passed+int64(i*i*100) || replica.info("master_link_status") == "up"
			})
		}
		replica.linked()
		written := w.stop()
		same(primary, replica)
		require.Equal(t, strconv.FormatInt(written, 10), replica.do("GET", "counter").Str)
	})
}
