//go:build oracle

package scenarios

import (
	"strconv"

	"github.com/stretchr/testify/require"
)

// follow makes the node a replica of the other and waits until it has all that the other had by then.
func (n *node) follow(primary *node) {
	n.t.Helper()
	n.do("REPLICAOF", "127.0.0.1", primary.port())
	n.caughtUp(primary)
}

// followOver is follow through a link.
func (n *node) followOver(l *link, primary *node) {
	n.t.Helper()
	n.do("REPLICAOF", "127.0.0.1", l.port())
	n.caughtUp(primary)
}

// linked waits until the node's link to its primary is up.
func (n *node) linked() {
	n.t.Helper()
	n.await("master_link_status", "up")
}

// caughtUp waits until the link is up and everything has arrived that the other's stream holds now.
func (n *node) caughtUp(primary *node) {
	n.t.Helper()
	n.linked()
	want := primary.infoNumber("master_repl_offset")
	n.until("offset of at least "+strconv.FormatInt(want, 10), func() bool { return n.infoNumber("slave_repl_offset") >= want })
}

// same waits for the nodes to catch up with the primary, whose writers are quiet, and compares everything.
func same(primary *node, replicas ...*node) {
	primary.t.Helper()
	for _, r := range replicas {
		r.caughtUp(primary)
		require.Equal(primary.t, primary.digest(), r.digest(), "DEBUG DIGEST of %s and its replica %s", primary.Binary.Name, r.Binary.Name)
	}
}

// promote makes a replica a primary.
func (n *node) promote() {
	n.t.Helper()
	n.do("REPLICAOF", "NO", "ONE")
	require.Equal(n.t, "master", n.info("role"))
}

// saves takes a snapshot into dump.rdb and waits for its good end.
func (n *node) saves() {
	n.t.Helper()
	n.do("BGSAVE")
	n.saved()
}

// saved waits for the good end of the snapshot that is running.
func (n *node) saved() {
	n.t.Helper()
	n.await("rdb_bgsave_in_progress", "0")
	require.Equal(n.t, "ok", n.info("rdb_last_bgsave_status"))
}
