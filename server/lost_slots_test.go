package server

import (
	"os"
	"runtime/pprof"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// startSeizable starts two asynchronous shards. A synchronous one does not give up a slot that has keys.
func startSeizable(t *testing.T, directives ...string) []*restartable {
	return startTwoShards(t, 2, append(directives, asynchronous...)...)
}

// seize claims a slot without its keys. The node must have the greatest configEpoch.
func (n *restartable) seize(t *testing.T, slot string) {
	require.Equal(t, "+OK", n.do("CLUSTER", "SETSLOT", slot, "NODE", n.id()))
}

// failRetention makes the name of the temporary file too long.
func (n *restartable) failRetention(t *testing.T) {
	require.Equal(t, "+OK", n.do("CONFIG", "SET", "dbfilename", strings.Repeat("x", 250)+".rdb"))
}

func (n *restartable) awaitDeletion(t *testing.T) {
	poll.Until(t, func() bool { return n.s.ks.SlotSize(3300) == 0 && n.s.bus.node.View().Hidden == nil }, "the keys of slot 3300 are deleted")
}

func (n *restartable) replicateUntilListed(t *testing.T, p *restartable) {
	require.Equal(t, "+OK", n.do("CLUSTER", "REPLICATE", p.id()))
	n.eventually(t, "master_link_status:up", "INFO")
	p.eventually(t, "+OK", "MSET", "{b}1", "v", "{b}2", "v")
	n.eventually(t, ":2", "DBSIZE")
	p.eventually(t, n.id(), "CLUSTER", "SLOTS")
}

func TestSeizedSlotsAreRetainedOnce(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startSeizable(t)
	a, b := nodes[0], nodes[1]
	a.eventually(t, "+OK", "SET", "{b}saved", "v")
	a.do("SET", "c", "in slot 7365")
	a.do("SAVE")
	a.do("SET", "{b}unsaved", "v")
	b.seize(t, "3300")
	a.awaitDeletion(t)
	require.Contains(t, a.do("INFO", "health"), "warning_data_retained")

	a.s.Close()
	a.start(t)
	a.awaitDeletion(t)
	require.Len(t, a.s.repl.link.Retained().Sets(), 1)
	b.seize(t, "7365")
	a.eventually(t, "retained.2", "INFO", "persistence")
	require.Equal(t, ":2", a.retainedKeys(t, "no"))
}

func TestKeysStayWhileTheyCannotBeRetained(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, remedy := range []string{"repair", "give up"} {
		t.Run(remedy, func(t *testing.T) {
			t.Parallel()
			nodes := startSeizable(t, "--enable-protected-configs", "yes")
			a, b := nodes[0], nodes[1]
			a.eventually(t, "+OK", "SET", "b", "v")
			a.failRetention(t)
			b.seize(t, "3300")
			a.eventually(t, "problem_retain_failed", "INFO", "health")
			require.EqualValues(t, 1, a.s.ks.SlotSize(3300))
			if remedy == "repair" {
				a.do("CONFIG", "SET", "dbfilename", "dump.rdb")
			} else {
				a.do("CONFIG", "SET", "retain-replaced-files", "no")
			}
			a.awaitDeletion(t)
			poll.Until(t, func() bool { return !strings.Contains(a.do("INFO", "health"), "retain_failed") }, "the problem ends")
			_, err := os.Stat(a.dir() + "/retained/dump.rdb")
			require.Equal(t, remedy == "repair", err == nil)
		})
	}
}

func TestDrainedShardRetainsNothing(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startTwoShards(t, 3, "--cluster-allow-replica-migration", "yes", "--save", "3600 1")
	a, b, r := nodes[0], nodes[1], nodes[2]
	r.replicateUntilListed(t, a)
	b.eventually(t, "+OK", "SET", "a", "v")
	require.Equal(t, "+OK", a.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "8191", "NODE", b.id()))
	for _, n := range nodes {
		n.eventually(t, ":3", "DBSIZE")
		require.Empty(t, n.s.repl.link.Retained().Sets())
	}
}

func TestEvidenceEndsWhenASlotReturns(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startSeizable(t)
	a, b := nodes[0], nodes[1]
	a.eventually(t, "+OK", "SET", "b", "v")
	a.moveSlot(t, "3300", b)
	a.awaitDeletion(t)
	b.moveSlot(t, "3300", a)
	b.awaitDeletion(t)
	require.Empty(t, a.s.repl.link.Retained().Sets())
	require.Empty(t, b.s.repl.link.Retained().Sets())

	b.do("CLUSTER", "BUMPEPOCH")
	b.seize(t, "3300")
	a.awaitDeletion(t)
	require.Equal(t, ":1", a.retainedKeys(t, "no"))
}

func TestReplicaOfAFailedPrimaryRetainsItsKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startTwoShards(t, 3, "--repl-diskless-load", "swapdb", "--enable-protected-configs", "yes",
		"--cluster-durability", "async")
	a, b, r := nodes[0], nodes[1], nodes[2]
	r.replicateUntilListed(t, a)
	b.eventually(t, "+OK", "MSET", "{a}1", "v", "{a}2", "v", "{a}3", "v")
	a.s.Close()
	r.eventually(t, "disconnected", "CLUSTER", "NODES")
	r.failRetention(t)
	require.Equal(t, "+OK", r.do("CLUSTER", "REPLICATE", b.id()))
	r.eventually(t, "cannot be retained", "INFO", "health")
	r.eventually(t, "+OK", "CONFIG", "SET", "dbfilename", "dump.rdb")
	r.eventually(t, ":3", "DBSIZE")
	require.Equal(t, ":2", r.retainedKeys(t, "no"))
}

// The test counts the goroutines of the process, so it is not parallel.
func TestFurtherLossesShareOneRetry(t *testing.T) {
	testrun.Tier2(t)
	nodes := startSeizable(t, "--enable-protected-configs", "yes")
	a, b := nodes[0], nodes[1]
	a.eventually(t, "+OK", "SET", "b", "v")
	a.failRetention(t)
	for slot := slots.Slot(3300); slot < 3304; slot++ {
		b.seize(t, strconv.Itoa(int(slot)))
		poll.Until(t, func() bool {
			v := a.s.bus.node.View()
			pending := a.s.bus.lost.withoutPending(*slots.Full())
			return !v.Table.Mine(slot) && (!pending.Has(slot) || v.Redundant(slot))
		}, "the slot is pending or deleted")
		a.eventually(t, "problem_retain_failed", "INFO", "health")
	}
	var stacks strings.Builder
	require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 2))
	require.Equal(t, 1, strings.Count(stacks.String(), ".untilRetained("))

	a.do("CONFIG", "SET", "dbfilename", "dump.rdb")
	a.awaitDeletion(t)
	require.Equal(t, ":1", a.retainedKeys(t, "no"))
}

func TestEvidenceDoesNotCoverARestoredFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, id := range []string{"unknown", "none"} {
		t.Run("replication ID "+id, func(t *testing.T) {
			t.Parallel()
			nodes := startTwoShards(t, 2)
			a, b := nodes[0], nodes[1]
			a.eventually(t, "+OK", "SET", "b", "v")
			a.moveSlot(t, "3300", b)
			a.awaitDeletion(t)
			a.s.Close()

			port, err := testserver.FreePort()
			require.NoError(t, err)
			other := &restartable{args: []string{"--dir", t.TempDir()}}
			other.start(t, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0")
			if id == "unknown" { // a standalone primary saves its ID only if it has a backlog
				replica := new(restartable)
				replica.start(t)
				replica.do("REPLICAOF", "127.0.0.1", strconv.Itoa(port))
				replica.eventually(t, "master_link_status:up", "INFO")
			}
			other.do("MSET", "{b}1", "v", "{b}2", "v", "c", "v")
			other.do("SAVE")
			require.NoError(t, os.Rename(other.dir()+"/dump.rdb", a.dir()+"/dump.rdb"))

			a.start(t)
			a.eventually(t, `$"v"`, "GET", "c")
			a.awaitDeletion(t)
			require.Len(t, a.s.repl.link.Retained().Sets(), 1)
			require.Equal(t, ":2", a.retainedKeys(t, "no"))
		})
	}
}

func TestImportFailsWhileEarlierKeysCannotBeRetained(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startSeizable(t, "--enable-protected-configs", "yes")
	a, b := nodes[0], nodes[1]
	a.eventually(t, "+OK", "MSET", "{b}1", "old", "{b}2", "old")
	a.failRetention(t)
	b.seize(t, "3300")
	a.eventually(t, "problem_retain_failed", "INFO", "health")
	b.eventually(t, "+OK", "SET", "b", "new")

	b.moveSlot(t, "3300", a)
	b.eventually(t, "cannot be retained", "CLUSTER", "GETSLOTMIGRATIONS")
	require.Equal(t, `$"new"`, b.do("GET", "b"))
	require.EqualValues(t, 2, a.s.ks.SlotSize(3300))

	a.do("CONFIG", "SET", "dbfilename", "dump.rdb")
	a.awaitDeletion(t)
	require.Equal(t, ":2", a.retainedKeys(t, "no"))
	b.moveSlot(t, "3300", a)
	a.eventually(t, `$"new"`, "GET", "b")
}
