package server

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/migration/transfer"
	"clusternode/slots"
)

// beginMigrate returns when the key "a" is at the target, which has not answered yet.
func beginMigrate(t *testing.T, n *testNode) (*testClient, *moveTarget) {
	c, to := n.dial(), newMoveTarget(t)
	require.Equal(t, "+OK", c.do("SET", "a", "1"))
	c.send("MIGRATE", "127.0.0.1", to.port(), "a", "0", "120000")
	to.accept()
	to.expect("RESTORE", "a", "0")
	return c, to
}

func TestMigrateDeletesOnAReplicaThatCameMeanwhile(t *testing.T) {
	n, port := startPort(t, false, "--repl-diskless-sync-delay", "0")
	c, to := beginMigrate(t, n)
	r := startNode(t, false).dial()
	require.Equal(t, "+OK", r.do("REPLICAOF", "127.0.0.1", port))
	poll.Equal(t, ":1", func() string { return r.do("EXISTS", "a") })
	to.answer()
	require.Equal(t, "+OK", c.read())
	c.do("SET", "later", "1")
	poll.Equal(t, ":1", func() string { return r.do("EXISTS", "later") })
	require.Equal(t, ":0", r.do("EXISTS", "a"))
}

func TestMigrateDeletesNothingWhileWritesWait(t *testing.T) {
	for name, hold := range map[string]func(*testNode) (release func()){
		"pause": func(n *testNode) func() {
			admin := n.dial()
			admin.do("CLIENT", "PAUSE", "120000", "WRITE")
			return func() { admin.do("CLIENT", "UNPAUSE") }
		},
		"handover": func(n *testNode) func() { return n.s.slotMoves.holds.Hold(slots.Full()) },
	} {
		for changes := range transfer.MigrateAttempts { // in the last attempt, MIGRATE itself makes writes wait
			t.Run(fmt.Sprint(name, changes), func(t *testing.T) {
				n := startNode(t, false)
				c, to := beginMigrate(t, n)
				for range changes {
					n.dial().do("INCR", "a")
					to.answer()
					to.expect("RESTORE", "a", "0")
				}
				release := hold(n)
				to.answer()
				awaitStack(t, fmt.Sprintf("Migrate(%p", &n.s.keyMoves), `netx\.Sleep\(`)
				require.Equal(t, ":1", n.dial().do("EXISTS", "a"))
				release()
				require.Equal(t, "+OK", c.read())
				require.Equal(t, ":0", c.do("EXISTS", "a"))
			})
		}
	}
}

// The keys of a lost slot are deleted, which MIGRATE must not pass on to its target like a client's DEL.
func TestMigrateEndsWhenItsSlotIsLost(t *testing.T) {
	n := startNode(t, false, allSlots...)
	n.route(nil)
	c, to := beginMigrate(t, n)
	n.route(func(b *slots.Builder) { b.SetOwner(slots.One(slots.Of([]byte("a"))), peerNode) })
	to.answer()
	require.Contains(t, c.read(), "-ERR The slot changed its owner during MIGRATE")
}
