//go:build integration

package voters

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const durable = "--cluster-durability sync --appendonly yes"

// snapshot copies the directory of a node, which is killed for that moment.
func (n *node) snapshot() string {
	dir := n.t.TempDir()
	n.Crash()
	require.NoError(n.t, os.CopyFS(dir, os.DirFS(n.Dir)))
	require.NoError(n.t, n.Restart())
	return dir
}

func (n *node) restartFrom(snapshot string) {
	n.Crash()
	require.NoError(n.t, os.RemoveAll(n.Dir))
	require.NoError(n.t, os.CopyFS(n.Dir, os.DirFS(snapshot)))
	require.NoError(n.t, n.Restart())
}

// awaitRestartOf waits until n has the save counter of another node's second boot. Only that reveals an older copy.
func (n *node) awaitRestartOf(other *node) {
	counter := regexp.MustCompile(other.id + `:(8\d{9}):`)
	poll.Until(n.t, func() bool { return counter.Match(n.readFile("nodes.conf")) }, "the save counter of the restart")
}

func (n *node) awaitReply(command, want string) {
	n.t.Helper()
	poll.Until(n.t, func() bool { return n.reply(command) == want }, command+" to reply "+want)
}

func (n *node) awaitInSync() {
	poll.Until(n.t, func() bool { return n.info("master_link_status") == "up" && n.info("in_sync_member") == "1" }, "an in-sync replica")
}

// awaitAdvice waits until check reports a state with a command.
func (n *node) awaitAdvice(kind health.Kind, command string) {
	poll.Until(n.t, func() bool {
		_, out := n.admin("check")
		return strings.Contains(out, command) && slices.Contains(n.check().kinds(), kind)
	}, "the advice "+command)
}

// promotedSpare returns a shard whose primary has a snapshot from its time as a spare, and a key that the snapshot lacks.
func promotedSpare(t *testing.T) (primary, replica, witness *node, snapshot string) {
	const timeout = " --cluster-node-timeout 10000" // a restart must not cause a failover
	nodes := shard(t, durable+timeout+" --cluster-voters 3", "--cluster-witness yes"+timeout)
	replica, witness, primary = nodes[0], nodes[1], start(t, durable+timeout)
	require.NoError(t, testserver.Meet(primary, replica))
	awaitVoters(t, append(nodes, primary), "on", 3)
	snapshot = primary.snapshot()
	primary.join(replica)
	poll.Until(t, func() bool { return primary.info("role") == "master" || primary.reply("CLUSTER FAILOVER") == "OK" }, "the failover")
	primary.awaitReply("SET k v", "OK")
	replica.awaitInSync()
	witness.awaitRestartOf(primary)
	replica.awaitRestartOf(primary)
	return primary, replica, witness, snapshot
}

func TestPrimaryFromAnOldDirectoryHandsOver(t *testing.T) {
	t.Parallel()
	primary, replica, witness, snapshot := promotedSpare(t)
	primary.restartFrom(snapshot)
	replica.awaitReply("GET k", "v")
	primary.awaitInSync()
	awaitVoters(t, []*node{primary, replica, witness}, "on", 3)
	require.Equal(t, primary.id, primary.reply("CLUSTER MYID"))
}

func TestReplicaKeepsItsDataWithoutTheSaveCounter(t *testing.T) {
	t.Parallel()
	primary, replica, _, snapshot := promotedSpare(t)
	path := filepath.Join(snapshot, "nodes.conf")
	conf, err := os.ReadFile(path)
	require.NoError(t, err)
	conf = regexp.MustCompile(primary.id+`:\d+:0:false`).ReplaceAll(conf, []byte(primary.id+":1000000000000:0:false"))
	require.NoError(t, os.WriteFile(path, conf, 0o600))
	primary.restartFrom(snapshot)
	replica.awaitAdvice(health.KeepsData, "CLUSTER FAILOVER TAKEOVER")
	_, refusal := replica.admin("fix", "--yes", "--json")
	require.Contains(t, refusal, "CLUSTER FAILOVER TAKEOVER")
	replica.do("CLUSTER FAILOVER TAKEOVER")
	replica.awaitReply("GET k", "v")
}

func TestOnlyCopyFromAnOldDirectoryWaitsForAnOperator(t *testing.T) {
	t.Parallel()
	nodes := shard(t, durable+" --cluster-voters 3", "--cluster-witness yes", "--cluster-witness yes")
	awaitVoters(t, nodes, "on", 3)
	primary := nodes[0]
	primary.awaitReply("SET k old", "OK")
	snapshot := primary.snapshot()
	primary.awaitReply("SET k new", "OK")
	nodes[1].awaitRestartOf(primary)
	primary.restartFrom(snapshot)
	primary.awaitAdvice(health.RolledBack, "CLUSTER ACCEPTROLLBACK")
	require.Contains(t, primary.reply("GET k"), "CLUSTERDOWN")
	nodes[1].do("CLUSTER ACCEPTROLLBACK")
	primary.awaitReply("GET k", "old")
	awaitVoters(t, nodes, "on", 3)
}

func TestCloneStaysOutWhenTheOriginalRestarts(t *testing.T) {
	t.Parallel()
	nodes := shard(t, "", "")
	primary, replica := nodes[0], nodes[1]
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), replica.readFile("nodes.conf"), 0o600))
	clone := start(t, "")
	clone.restartFrom(dir)
	poll.Until(t, func() bool { return clone.info("problem_duplicate_node_id") != "" }, "the refusal")
	require.Equal(t, "1", primary.info("connected_slaves"))

	replica.Crash()
	require.NoError(t, replica.Restart())
	poll.Equal(t, "up", func() string { return replica.info("master_link_status") }, "the original")
	require.NotContains(t, primary.reply("CLUSTER NODES"), clone.Addr)
	require.Equal(t, "down", clone.info("master_link_status"))
}

// The only primary needs no lease, so nothing else would keep its clone from acknowledging writes.
func TestCloneOfTheOnlyPrimaryServesNothing(t *testing.T) {
	t.Parallel()
	primary := shard(t, "", "--cluster-witness yes")[0]
	primary.do("CLUSTER SAVECONFIG")
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), primary.readFile("nodes.conf"), 0o600))
	clone := start(t, "")
	clone.restartFrom(dir)
	poll.Until(t, func() bool { return strings.HasPrefix(clone.reply("SET k v"), "CLUSTERDOWN") }, "the refusal")
	primary.do("SET k v")
	_, refusal := clone.admin("fix", "--yes", "--json")
	require.Contains(t, refusal, "another running process has its node ID")
}

// A stall of less than cluster-node-timeout must not cost an asynchronous replica the only copy.
func TestRestartedPrimaryWaitsForAStalledReplica(t *testing.T) {
	t.Parallel()
	const timeout = "--cluster-node-timeout 30000"
	nodes := shard(t, timeout, timeout)
	primary, replica := nodes[0], nodes[1]
	primary.awaitReply("SET k v", "OK")
	poll.Until(t, func() bool {
		return replica.info("db0") != "" && strings.Contains(primary.reply("CLUSTER NODES"), "slave")
	}, "the key")
	require.NoError(t, replica.Signal(syscall.SIGSTOP))
	primary.Crash()
	require.NoError(t, primary.Restart())
	time.Sleep(3 * time.Second) // longer than the wait for a replica that is down
	require.NoError(t, replica.Signal(syscall.SIGCONT))
	replica.awaitReply("GET k", "v")
}
