//go:build integration

package piloted

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// syncedShard forms one shard of three voters with appendfsync always, and waits until each has its proof.
func syncedShard(t *testing.T) (primary, back, lost *node) {
	const directives = "--cluster-shards 1 --cluster-replicas 2 --cluster-durability sync --appendonly yes " +
		"--appendfsync always --enable-debug-command yes"
	g := newGroup(t, directives).add(3)
	settle(t, 1, g.nodes...)
	g.nodes[0].fill()
	primary = g.withRole("master")
	poll.Equal(t, "2", func() string { return primary.info("in_sync_replicas") })
	for _, n := range g.nodes {
		poll.Until(t, func() bool { return len(n.aofFile("*.proof")) > 0 })
	}
	replicas := g.without(primary)
	return primary, replicas[0], replicas[1]
}

// aofFile returns the content of the files in the AOF directory that match a pattern.
func (n *node) aofFile(pattern string) string {
	names, err := filepath.Glob(filepath.Join(n.Dir, "appendonlydir", pattern))
	require.NoError(n.t, err)
	var all strings.Builder
	for _, name := range names {
		content, _ := os.ReadFile(name) // a rewrite may have removed it
		all.Write(content)
	}
	return all.String()
}

func TestReplyWaitsForTheAOFOfEachMember(t *testing.T) {
	t.Parallel()
	primary, slow, _ := syncedShard(t)
	for _, n := range []*node{primary, slow} { // a stalled machine must not remove the replica from the set
		n.do("CONFIG SET cluster-min-in-sync-replicas 2")
	}
	slow.do("DEBUG AOF-FLUSH-SLEEP 100000")
	primary.route("SET", "k", "acknowledged")
	require.Contains(t, slow.aofFile("*.incr.aof"), "acknowledged")
}

// cutPower ends the nodes, so that none notices the end of another. After a reboot, no process knows its file lock.
func cutPower(nodes ...*node) {
	for _, n := range nodes {
		require.NoError(n.t, n.Signal(syscall.SIGSTOP))
	}
	for _, n := range nodes {
		n.Crash()
		lock := filepath.Join(n.Dir, "nodes.conf.lock")
		require.NoError(n.t, os.Rename(lock, filepath.Join(n.t.TempDir(), "lock")))  // its inode stays in use
		require.NoError(n.t, os.RemoveAll(filepath.Join(n.Dir, "nodes.conf.proof"))) // it has the boot ID
	}
}

func restart(nodes ...*node) {
	for _, n := range nodes {
		require.NoError(n.t, n.Restart())
	}
}

func TestTwoProvenMembersDoNotWaitForTheThird(t *testing.T) {
	t.Parallel()
	primary, back, lost := syncedShard(t)
	cutPower(primary, back, lost)
	increments, err := filepath.Glob(filepath.Join(primary.Dir, "appendonlydir", "*.incr.aof"))
	require.NoError(t, err)
	f, err := os.OpenFile(increments[len(increments)-1], os.O_APPEND|os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = f.WriteString("*3\r\n$3\r\nSET\r\n$4\r\ntorn")
	require.NoError(t, errors.Join(err, f.Close()))

	restart(primary) // alone, and only until the power fails again
	poll.Contains(t, "in-sync replica", func() string { return primary.reply("INFO replication") })
	cutPower(primary)
	restart(primary, back)
	primary.verify()

	restart(lost)
	settle(t, 1, primary, back, lost)
	lost.verify()
}

func TestOldCopiesAreNoProof(t *testing.T) {
	t.Parallel()
	primary, back, lost := syncedShard(t)
	copies := map[*node]string{primary: t.TempDir(), back: t.TempDir()}
	for n, to := range copies {
		require.NoError(t, os.CopyFS(to, os.DirFS(filepath.Join(n.Dir, "appendonlydir"))))
	}
	primary.route("SET", "k", "acknowledged")
	cutPower(primary, back, lost)
	for n, from := range copies {
		dir := filepath.Join(n.Dir, "appendonlydir")
		require.NoError(t, errors.Join(os.RemoveAll(dir), os.CopyFS(dir, os.DirFS(from))))
	}
	restart(primary, back)
	for n := range copies {
		poll.Contains(t, "may lack acknowledged writes: it is a copy", n.Log)
	}
	poll.Contains(t, "Synchronous replication is waiting for in-sync replica", primary.Log)

	restart(lost)
	require.Equal(t, "acknowledged", primary.route("GET", "k").Str)
}

func TestRemovalFailsWhenThePrimaryBeginsToWait(t *testing.T) {
	t.Parallel()
	g := newGroup(t, "--cluster-shards 1 --cluster-replicas 1 --cluster-durability sync --appendonly yes").add(6)
	settle(t, 1, g.nodes...)
	g.nodes[0].fill()
	primary := g.withRole("master")
	poll.Equal(t, "1", func() string { return primary.info("in_sync_replicas") })
	lost := g.withRole("slave")
	others := slices.DeleteFunc(g.without(primary), func(n *node) bool { return n == lost })
	others[0].do("CLUSTER VOTERS SET 5")
	poll.Contains(t, "cluster_voters_reachable:5", func() string { return others[0].reply("CLUSTER INFO") })
	id := lost.id()
	cutPower(primary, lost)

	output := make(chan []byte, 1)
	go func() {
		out, _ := others[0].tryTool("scale", "--yes", "--remove", id) // it has to fail
		output <- out
	}()
	poll.Contains(t, `retiring nodes: ["`, others[0].Log)
	restart(primary)
	require.Contains(t, string(<-output), "CLUSTER ACCEPTLOSS "+id)
}
