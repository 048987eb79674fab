//go:build release

package compat

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// TestRollingUpgrade upgrades six nodes one at a time under writes. After every step the cluster must confirm new writes
// and have all writes that it confirmed before.
func TestRollingUpgrade(t *testing.T) { rollingUpgrade(t, false) }

// With synchronous replication, every acknowledged write counts as confirmed.
func TestSynchronousRollingUpgrade(t *testing.T) { rollingUpgrade(t, true) }

func rollingUpgrade(t *testing.T, synchronous bool) {
	t.Parallel()
	oldBin, newBin := lastRelease.binary(t), current(t)
	u := startUpgrade(t, oldBin, synchronous)
	a, b, c := u.shards[0], u.shards[1], u.shards[2]
	before := u.staticContent()

	u.restart(a.replica, newBin)
	u.resync(a)
	u.failover(a) // old to new
	u.resync(a)
	u.failover(a) // new to old
	u.crash(a)    // old voters elect a new node

	// Shard a has a new primary and an old replica. Shard b gets the opposite.
	u.restart(b.replica, newBin)
	u.migrateBothWays(a, b)
	u.publish(a.primary, b.primary)
	u.publish(b.primary, a.primary)
	admin(t, oldBin, "check", a.primary.Addr)
	admin(t, newBin, "check", b.primary.Addr)

	// Two new primaries, each with an old replica.
	u.restart(c.replica, newBin)
	u.failover(c)
	u.migrateBothWays(a, c)
	u.crash(a) // an old and a new voter elect an old node

	require.Equal(t, "none", info(t, b.replica, "cluster_stored_durability"), "a node of the last release remains")
	u.restart(a.replica, oldBin) // a rollback
	u.restart(a.replica, newBin)
	u.restart(c.replica, newBin)
	for _, s := range []*shard{a, b} {
		s.swap() // SIGTERM makes a primary fail over
		u.restart(s.replica, newBin)
	}

	// The cluster becomes synchronous at the end of the upgrade. A node can still go back.
	u.synchronous = true
	u.check()
	u.restart(c.replica, oldBin)
	u.restart(c.replica, newBin)
	require.Equal(t, "sync", info(t, c.replica, "cluster_stored_durability"))

	for _, w := range u.writers {
		w.stop()
		t.Logf("%d confirmed writes to %s", len(w.confirmedWrites()), w.tag)
	}
	require.Equal(t, before, u.staticContent())
	for _, s := range u.shards {
		require.Equal(t, []testserver.Binary{newBin, newBin}, []testserver.Binary{s.primary.Binary, s.replica.Binary})
		poll.Until(t, func() bool {
			return do(t, s.primary, "DEBUG", "DIGEST").Str == do(t, s.replica, "DEBUG", "DIGEST").Str
		}, "the replica to equal its primary")
	}
	admin(t, newBin, "check", a.primary.Addr)
}

type shard struct{ primary, replica *testserver.Server }

func (s *shard) swap() { s.primary, s.replica = s.replica, s.primary }

// upgrade is a cluster with one writer per shard, and the roles that its nodes should have.
type upgrade struct {
	t       *testing.T
	nodes   []*testserver.Server
	shards  []*shard
	writers []*writer
	owners  map[*writer]*shard

	synchronous bool
}

func startUpgrade(t *testing.T, bin testserver.Binary, synchronous bool) *upgrade {
	args := []string{
		"--cluster-node-timeout", "4000", "--cluster-secret", "upgrade", "--cluster-allow-replica-migration", "no",
		"--appendonly", "yes", "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes",
	}
	if synchronous {
		args = append(args, "--cluster-durability", "sync")
	}
	primaries, replicas := testserver.StartCluster(t, bin, 3, args...), testserver.StartNodes(t, bin, 3, args...)
	u := &upgrade{t: t, nodes: slices.Concat(primaries, replicas), owners: map[*writer]*shard{}, synchronous: synchronous}
	var addrs []string
	for _, s := range u.nodes {
		addrs = append(addrs, s.Addr)
	}
	for i, tag := range []string{"{b}", "{c}", "{a}"} { // one hash tag in each third of the slots
		replicate(t, bin, replicas[i], primaries[i])
		c := dial(t, primaries[i])
		c.fill(tag + "static:")
		c.fillFieldTTLs(tag + "static:")
		c.fillExtendedStream(tag + "static:")
		c.loadLibrary("static")
		s, w := &shard{primaries[i], replicas[i]}, startWriter(t, tag, addrs, synchronous)
		u.shards, u.writers, u.owners[w] = append(u.shards, s), append(u.writers, w), s
	}
	u.check()
	return u
}

// staticContent lists the keys of all types that were written before the upgrade.
func (u *upgrade) staticContent() []string {
	return staticContent(u.t, u.shards[0].primary, u.shards[1].primary, u.shards[2].primary)
}

func staticContent(t *testing.T, primaries ...*testserver.Server) []string {
	all := content(t, primaries...)
	lines := strings.Split(nearFarFuture.ReplaceAllString(all, farFuture), "\n")
	lines = slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, "static") })
	require.NotEmpty(t, lines)
	return lines
}

// check waits until every node knows every role, then verifies the data and that no node rejected a message.
// It also waits for the cluster bus, which a restarted node may connect after its replication link.
func (u *upgrade) check() {
	t := u.t
	for _, s := range u.shards {
		role := "slave " + nodeID(t, s.primary)
		for _, n := range u.nodes {
			poll.Until(t, func() bool {
				v, err := n.Do("CLUSTER", "NODES")
				if err != nil { // a former primary may need a full resynchronization
					require.ErrorContains(t, err, "LOADING")
				}
				return strings.Contains(v.Str, role) && !strings.Contains(v.Str, "disconnected")
			}, n.Addr+" to have all links, and to see a "+role)
		}
		poll.Equal(t, "up", func() string { return info(t, s.replica, "master_link_status") }, "replication to "+s.replica.Addr)
		if u.synchronous {
			poll.Until(t, func() bool { return inSync(t, s.primary) && info(t, s.replica, "in_sync_member") == "1" }, s.replica.Addr+" to be in sync")
		}
	}
	require.NoError(t, testserver.AwaitCluster(u.nodes, len(u.nodes)))
	for _, w := range u.writers {
		w.awaitProgress(t)
		w.verify(t, u.owners[w].primary)
	}
	for _, n := range u.nodes {
		require.NotContains(t, n.Log(), "Cluster bus: refused")
		require.Equal(t, "0", info(t, n, "unexpected_error_replies"), "%s could not apply a replicated command", n.Addr)
	}
}

func (u *upgrade) restart(s *testserver.Server, bin testserver.Binary) {
	u.t.Logf("restart %s as %s", s.Addr, bin.Name)
	// The node refuses to stop while it writes its first AOF after a full resynchronization.
	awaitAOF(u.t, s)
	require.NoError(u.t, s.Stop(deadline))
	require.NoError(u.t, s.RestartAs(bin))
	if bin == current(u.t) { // old nodes must tolerate the zone in the node's record
		do(u.t, s, "CONFIG", "SET", "availability-zone", "zone-"+strconv.Itoa(s.Port))
	}
	u.check()
}

// resync restarts the replica without its data.
func (u *upgrade) resync(s *shard) {
	u.t.Logf("full resynchronization from %s to %s", s.primary.Binary.Name, s.replica.Binary.Name)
	before := info(u.t, s.primary, "sync_full")
	s.replica.Crash()
	for _, name := range []string{"appendonlydir", "dump.rdb"} {
		require.NoError(u.t, os.RemoveAll(filepath.Join(s.replica.Dir, name)))
	}
	require.NoError(u.t, s.replica.Restart())
	u.check()
	require.NotEqual(u.t, before, info(u.t, s.primary, "sync_full"))
}

func (u *upgrade) failover(s *shard) {
	u.t.Logf("manual failover from %s to %s", s.primary.Binary.Name, s.replica.Binary.Name)
	do(u.t, s.replica, "CLUSTER", "FAILOVER")
	s.swap()
	u.check()
}

func (u *upgrade) crash(s *shard) {
	u.t.Logf("automatic failover from %s to %s", s.primary.Binary.Name, s.replica.Binary.Name)
	s.primary.Crash()
	s.swap()
	poll.Equal(u.t, "master", func() string { return info(u.t, s.primary, "role") }, "the election")
	require.NoError(u.t, s.replica.Restart())
	u.check()
}

// migrateBothWays moves the written slot of home to away and back, once with each kind of migration.
func (u *upgrade) migrateBothWays(home, away *shard) {
	w := u.writers[slices.Index(u.shards, home)]
	kinds := []func(w *writer, from, to *testserver.Server){u.migrateAtomically}
	if !u.synchronous { // with a member of 0.6.0, a synchronous shard migrates only atomically
		kinds = append(kinds, u.migrateKeys)
	}
	for _, migrate := range kinds {
		for _, to := range []*shard{away, home} {
			from := u.owners[w]
			migrate(w, from.primary, to.primary)
			u.owners[w] = to
			u.check()
			for _, s := range []*testserver.Server{from.primary, from.replica} {
				poll.Equal(u.t, "0", func() string { return do(u.t, s, "CLUSTER", "COUNTKEYSINSLOT", slotOf(w)).Str }, s.Addr+" to delete the migrated keys")
			}
		}
	}
}

func slotOf(w *writer) string { return strconv.Itoa(int(slots.Of([]byte(w.tag)))) }

func (u *upgrade) migrateAtomically(w *writer, from, to *testserver.Server) {
	u.t.Logf("atomic slot migration from %s to %s", from.Binary.Name, to.Binary.Name)
	do(u.t, from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slotOf(w), slotOf(w), "NODE", nodeID(u.t, to))
	poll.Until(u.t, func() bool {
		newest := texts(do(u.t, from, "CLUSTER", "GETSLOTMIGRATIONS").Elems[0])
		require.NotContains(u.t, newest, "failed")
		return slices.Contains(newest, "success")
	}, "the slot migration")
}

func (u *upgrade) migrateKeys(w *writer, from, to *testserver.Server) {
	t, slot := u.t, slotOf(w)
	t.Logf("key-by-key slot migration from %s to %s", from.Binary.Name, to.Binary.Name)
	do(t, to, "CLUSTER", "SETSLOT", slot, "IMPORTING", nodeID(t, from))
	do(t, from, "CLUSTER", "SETSLOT", slot, "MIGRATING", nodeID(t, to))
	w.awaitProgress(t) // these writes follow ASK
	for {
		keys := texts(do(t, from, "CLUSTER", "GETKEYSINSLOT", slot, "100"))
		if len(keys) == 0 {
			break
		}
		do(t, from, append([]string{"MIGRATE", "127.0.0.1", strconv.Itoa(to.Port), "", "0", "30000", "KEYS"}, keys...)...)
	}
	do(t, to, "CLUSTER", "SETSLOT", slot, "NODE", nodeID(t, to))
	do(t, from, "CLUSTER", "SETSLOT", slot, "NODE", nodeID(t, to))
}

// publish sends a message that needs several bus frames.
func (u *upgrade) publish(from, to *testserver.Server) {
	subscriber, message := dial(u.t, to), strings.Repeat("news", 50000)
	subscriber.do("SUBSCRIBE", to.Addr)
	do(u.t, from, "PUBLISH", to.Addr, message)
	v, err := subscriber.conn.Receive()
	require.NoError(u.t, err)
	require.Equal(u.t, []string{"message", to.Addr, message}, texts(v))
}
