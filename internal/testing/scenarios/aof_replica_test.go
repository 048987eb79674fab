//go:build oracle

package scenarios

import (
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// followLogged is follow for a node that gets everything anew, and waits until its file has that, too.
func (n *node) followLogged(primary *node) {
	n.t.Helper()
	before := n.infoNumber("aof_rewrites")
	n.follow(primary)
	n.until("new append only file", func() bool { return n.infoNumber("aof_rewrites") > before })
	n.rewritten()
}

// TestAOFReplica: a replica with an append only file and data of its own gets everything from its primary, then the stream. What it
// has is in its file: it starts from it without the primary, and goes on with the primary again.
func TestAOFReplica(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		for _, fsync := range []string{"everysec", "always"} {
			t.Run(fsync, func(t *testing.T) {
				t.Parallel()
				primary := p.startLogged(t, p.primary, "", "--appendfsync", fsync)
				replica := p.startLogged(t, p.replica, "", "--appendfsync", fsync)
				fill(t, primary, mixed{keys: 1000, databases: 3})
				fill(t, replica, mixed{keys: 1500, seed: 5})
				replica.followLogged(primary)
				changes(t, primary, "1")
				same(primary, replica)
				whole := everything(t, primary)
				primary.await("aof_buffer_length", "0")
				replica.await("aof_buffer_length", "0")
				primary.killed()
				require.Empty(t, different(whole, everything(t, primary)), "the primary's file")

				replica.killed() // REPLICAOF by command is forgotten, so it is on its own
				require.Equal(t, "master", replica.info("role"))
				require.Empty(t, different(whole, everything(t, replica)), "the replica's file")
				replica.follow(primary)
				changes(t, primary, "2")
				same(primary, replica)
			})
		}
	})
}

// TestAOFReplicaKilled kills a replica while it writes what a full synchronization brought: its next start finds what it had, or
// what it got, and nothing in between.
func TestAOFReplicaKilled(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		primary, replica := p.startLogged(t, p.primary, ""), p.startLogged(t, p.replica, "")
		fill(t, primary, mixed{keys: 1000})
		fill(t, replica, mixed{keys: 700, seed: 5})
		own, got := replica.digest(), primary.digest()
		replica.do("CONFIG", "SET", "rdb-key-save-delay", "10000")
		replica.follow(primary)
		replica.killed()
		require.Contains(t, []string{own, got}, replica.digest())
		replica.do("CONFIG", "SET", "rdb-key-save-delay", "0")
		replica.followLogged(primary)
		same(primary, replica)
		replica.killed()
		require.Equal(t, got, replica.digest())
	})
}

// TestWAITAOF: what WAITAOF says is on a disk is there after a kill, here and on the replica.
func TestWAITAOF(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		if p.has("redis") {
			n := startLogged(t, binary(t, "redis"), "")
			require.Regexp(t, "^ERR unknown command", n.text("WAITAOF", "1", "0", "0"))
			return
		}
		primary, replica := p.startLogged(t, p.primary, ""), p.startLogged(t, p.replica, "")
		replica.followLogged(primary)
		c := primary.conn()
		c.Timeout = patience
		for i := range 3 {
			require.NoError(t, good(c.Do("INCR", "key")))
			v, err := c.Do("WAITAOF", "1", "1", "0")
			require.NoError(t, err)
			require.Equal(t, "*[:1 :1]", v.String())
			if i == 0 { // a replica without the file acknowledges no disk
				replica.do("CONFIG", "SET", "appendonly", "no")
				require.NoError(t, good(c.Do("INCR", "key")))
				v, err = c.Do("WAITAOF", "1", "1", "50")
				require.NoError(t, err)
				require.Equal(t, "0", v.Elems[1].Str)
				replica.do("CONFIG", "SET", "appendonly", "yes")
				replica.rewritten()
			}
		}
		primary.killed()
		replica.killed()
		for _, n := range []*node{primary, replica} {
			require.Equal(t, "4", n.text("GET", "key"))
		}
	})
}

// TestWAITAOFLocal: everything for which WAITAOF 1 0 was acknowledged survives a kill right after it, though nobody waits for the
// disk otherwise.
func TestWAITAOFLocal(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		if bin.Name == "redis" {
			return // see TestWAITAOF
		}
		n := startLogged(t, bin, "", "--appendfsync", "everysec")
		for i := range 5 {
			c := n.conn()
			for range 100 {
				require.NoError(t, good(c.Do("INCR", "key")))
			}
			v, err := c.Do("WAITAOF", "1", "0", "0")
			require.NoError(t, err)
			require.Equal(t, "*[:1 :0]", v.String())
			n.killed()
			require.EqualValues(t, 100*(i+1), n.number("GET", "key"))
		}
	})
}
