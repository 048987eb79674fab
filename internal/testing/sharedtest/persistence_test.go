//go:build integration

package sharedtest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate"
	"clusternode/internal/testing/poll"
)

// awaitValue waits until the node serves a key, and checks its value.
func (n *node) awaitValue(key, want string) {
	n.t.Helper()
	poll.Until(n.t, func() bool { _, err := n.Do("GET", key); return err == nil }, "the node to serve")
	require.Equal(n.t, want, n.do("GET "+key).Str)
}

func (n *node) awaitAOF() {
	poll.Until(n.t, func() bool {
		return n.info("aof_enabled") == "1" && n.info("aof_rewrite_in_progress") == "0" && n.info("aof_rewrite_scheduled") == "0"
	}, "the first AOF rewrite")
}

// change repeats a change while the voters elect a leader.
func (n *node) change(command string) {
	poll.Equal(n.t, "OK", func() string { return n.reply(command) }, command)
}

func TestSharedAppendOnlyDecidesWhatIsLoaded(t *testing.T) {
	t.Parallel()
	nodes := form(t, "--appendonly no", "", "", "")
	a := nodes[0]
	a.do("SET k dump")
	a.do("SAVE")
	a.do("CLUSTER CONFIG SET appendonly yes appendfsync always")
	a.awaitAOF()
	a.do("SET k aof")
	a.restart()
	require.Equal(t, "always", a.setting("appendfsync"))
	a.awaitValue("k", "aof")

	// The node also loads its AOF without its copy of the shared state.
	a.do("SET k later")
	a.Crash()
	require.NoError(t, os.Remove(filepath.Join(a.Dir, "nodes.conf.shared")))
	a.restart()
	a.awaitValue("k", "later")

	// After a time without the AOF, a crash during its first rewrite must not bring back its old files.
	a.change("CLUSTER CONFIG UNSET appendonly")
	require.Equal(t, "0", a.info("aof_enabled"))
	a.do("SET k newest")
	a.do("SAVE")
	a.do("CONFIG SET rdb-key-save-delay 600000000")
	a.change("CLUSTER CONFIG SET appendonly yes")
	a.restart()
	a.awaitValue("k", "newest")
	require.Equal(t, "1", a.info("aof_enabled"))
	require.FileExists(t, filepath.Join(a.Dir, "appendonly.aof.outdated", "appendonly.aof.manifest"))

	a.Crash()
	require.NoError(t, os.WriteFile(filepath.Join(a.Dir, "nodes.conf.settings"), []byte("damaged"), 0o600))
	require.ErrorContains(t, a.Restart(), "cannot read the shared settings")
}

func TestNodeThatCannotApplyAValue(t *testing.T) {
	t.Parallel()
	nodes := form(t, "", "", "")
	a, b := nodes[0], nodes[1]
	obstacle := filepath.Join(b.Dir, "appendonlydir")
	require.NoError(t, os.WriteFile(obstacle, nil, 0o600))
	a.do("CLUSTER CONFIG SET appendonly yes hz 20")
	awaitCurrent(t, nodes...)
	require.Equal(t, "no", b.setting("appendonly"))
	require.Equal(t, "20", b.setting("hz"))
	require.Contains(t, b.problems(), `the setting "appendonly"`)
	require.Equal(t, "1", b.info("cluster_shared_problems"))
	require.Contains(t, b.do("INFO health").Str, "shared_state_apply_failed")
	require.Empty(t, a.problems())

	b.restart() // it must not take an AOF that it never had for granted
	awaitCurrent(t, b)
	require.NoError(t, os.Remove(obstacle))
	poll.Equal(t, "", func() string { return b.problems() }, "the node to try again")
	require.Equal(t, "yes", b.setting("appendonly"))
}

func TestSharedDurabilityHoldsFromTheStart(t *testing.T) {
	t.Parallel()
	nodes := form(t, "", "", "")
	primary, replica := nodes[0], nodes[1]
	replica.replicate(primary)
	nodes[2].do("CLUSTER CONFIG SET cluster-durability sync cluster-node-timeout 1500")
	poll.Equal(t, "1", func() string { return primary.info("in_sync_replicas") }, "the replica to be in sync")
	primary.do("SET k v")

	primary.restart() // without any data file
	require.Equal(t, "sync", primary.setting("cluster-durability"))
	require.Equal(t, "1500", primary.setting("cluster-node-timeout"))
	replica.awaitValue("k", "v")
}

func TestLostFilesKeepTheAOF(t *testing.T) {
	t.Parallel()
	nodes := form(t, "--appendonly no", "", "")
	a := nodes[0]
	a.do("CLUSTER CONFIG SET appendonly yes appendfsync always")
	a.awaitAOF()
	a.do("SET k aof")
	for _, n := range nodes {
		n.Crash()
		require.NoError(t, os.Remove(filepath.Join(n.Dir, "nodes.conf.shared")))
	}
	for _, n := range nodes {
		n.restart()
	}
	poll.Until(t, func() bool { return a.reply("CLUSTER SHARED RECOVER") == "OK" || a.status("state") == "current" }, "the recovery")
	a.restart()
	a.awaitValue("k", "aof")

	poll.Until(t, func() bool {
		content, _ := os.ReadFile(filepath.Join(a.Dir, "nodes.conf.shared"))
		list, _ := sharedstate.ParseFile(content)
		return len(list) > 0 && list[0].Committed && list[0].State != nil
	}, "the committed state in the file")
	a.Crash()
	require.NoError(t, os.Remove(filepath.Join(a.Dir, "nodes.conf.settings")))
	require.ErrorContains(t, a.Restart(), "--appendonly yes")
}
