package monitor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// lostWrites is what a restarted primary knows of the replica that is ahead of it.
type lostWrites struct {
	replica    *node
	replID     string
	offset     int64
	superseded bool
}

// crash restarts a primary at once, with half of the writes that its most up-to-date replica has.
func (n *node) crash() *lostWrites {
	lost := &lostWrites{replID: n.replID}
	for _, r := range n.w.nodes {
		if r.source == n.addr() && r.offset > lost.offset {
			lost.replica, lost.offset = r, r.offset
		}
	}
	n.kill()
	n.offset, n.previousReplID, n.replID, n.lost = lost.offset/2, n.replID, n.w.newID(), lost
	n.start()
	return lost
}

func (n *node) yields() bool {
	return n.lost != nil && !n.lost.superseded && !n.loading && n.lost.replica.source == n.addr()
}

func (n *node) lostInfo() string {
	if n.loading {
		return "crash_recovery:waiting\r\n"
	}
	state := "lost-writes"
	if n.yields() {
		state = "failover"
	}
	return fmt.Sprintf("crash_recovery:%s\r\ncrash_recovery_replica:%s\r\ncrash_recovery_replid:%s\r\n"+
		"crash_recovery_offset:%d\r\n", state, n.lost.replica.addr(), n.lost.replID, n.lost.offset)
}

// checkCrashWithLostWrites crashes a primary, which then loads its files. Its successor must have the lost writes.
func (w *world) checkCrashWithLostWrites(load Millis) {
	w.t.Helper()
	old := w.sentinels[0].primary(0)
	lost := old.crash()
	old.loading = true
	w.run(load)
	old.loading = false
	require.True(w.t, w.runUntil(60_000, w.switched(0, old)))
	next := w.sentinels[0].primary(0)
	require.Equal(w.t, lost.replID, next.previousReplID)
	require.GreaterOrEqual(w.t, next.offset, lost.offset)
	w.requireSettled(60_000)
}

// withPreferredReplicaBehind returns a deployment whose third node has the best priority, but lacks some writes.
func withPreferredReplicaBehind(t *testing.T) *world {
	w := deploy(t, 1, threeHosts)
	w.nodes[2].priority, w.nodes[2].lagging = 1, true
	w.run(1000)
	return w
}

func TestReplicaWithLostWritesIsPromoted(t *testing.T) {
	for _, load := range []Millis{0, 20 * downAfter} {
		w := withPreferredReplicaBehind(t)
		w.after(1, func() { w.nodes[2].lagging = false })
		w.checkCrashWithLostWrites(load)
		require.True(t, w.nodes[1].writable())
	}
}

func TestReplicaWithPriorityZeroIsNotAwaited(t *testing.T) {
	w := withPreferredReplicaBehind(t)
	w.nodes[1].priority = 0
	w.run(20_000)
	old := w.nodes[0]
	old.crash()
	require.True(t, w.runUntil(60_000, w.switched(0, old)))
	require.True(t, w.nodes[2].writable())
}

func TestOperatorDecidesIfBothHaveWrites(t *testing.T) {
	for name, promote := range map[string]func(w *world){
		"SENTINEL FAILOVER": func(w *world) { require.Equal(t, "OK", w.sentinels[0].command("failover", "g0").Str) },
		"REPLICAOF NO ONE":  func(w *world) { w.nodes[1].promote() },
	} {
		w := withPreferredReplicaBehind(t)
		w.nodes[0].crash().superseded = true
		w.nodes[2].lagging, w.manual = false, true
		w.run(20 * downAfter)
		require.Empty(t, w.events("+try-failover"), name)
		promote(w)
		w.requireSettled(60_000)
		require.True(t, w.nodes[1].writable(), name)
	}
}
