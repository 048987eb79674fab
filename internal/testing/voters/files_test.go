//go:build integration

package voters

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func (n *node) readFile(name string) []byte {
	content, err := os.ReadFile(filepath.Join(n.Dir, name))
	require.NoError(n.t, err)
	return content
}

func TestAVoterWithADamagedRaftFileRejoins(t *testing.T) {
	t.Parallel()
	const conf, raft = "nodes.conf", "nodes.conf.raft"
	nodes := shard(t, "--cluster-voters 3", "", "")
	awaitVoters(t, nodes, "on", 3)
	primary, victim := nodes[0], nodes[2]
	require.NoError(t, victim.Stop(time.Minute))
	oldConf, oldRaft := victim.readFile(conf), victim.readFile(raft)
	require.NoError(t, victim.Restart())
	awaitVoters(t, nodes, "on", 3)
	primary.do("CLUSTER VOTERS SET 0")
	awaitVoters(t, nodes, "off", 1)
	pings := func() string {
		return client.InfoField(victim.do("CLUSTER INFO").Str, "cluster_stats_messages_ping_sent")
	}
	for range 2 { // a node notes that nodes.conf is synced only on an idle tick, and ticks send the pings
		before := pings()
		poll.Until(t, func() bool { return pings() != before }, "a tick")
	}
	primary.do("CLUSTER VOTERS SET 3")
	awaitVoters(t, nodes, "on", 3)
	require.NoError(t, victim.Stop(time.Minute))

	newConf, newRaft := victim.readFile(conf), victim.readFile(raft)
	flipped := append([]byte{}, newRaft...)
	flipped[len(flipped)/2] ^= 1
	for _, c := range []struct {
		conf, raft []byte
		want       string
	}{
		{newConf, nil, "the Raft file of this voter is missing"},
		{newConf, flipped, "the Raft file is corrupt"},
		{newConf, newRaft[:len(newRaft)/2], "the Raft file is corrupt"},
		{newConf, []byte{}, "the Raft file is corrupt"},
		{newConf, oldRaft, "the Raft file is older"},
		{newConf, primary.readFile(raft), "the Raft file belongs to node " + primary.id},
		{oldConf, newRaft, "the cluster configuration file is older"},
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, conf), c.conf, 0o600))
		if c.raft != nil {
			require.NoError(t, os.WriteFile(filepath.Join(dir, raft), c.raft, 0o600))
		}
		s, err := testserver.Launch(binary(t), testserver.Options{Dir: dir, Args: []string{"--cluster-enabled", "yes"}})
		if err == nil {
			s.Kill()
		}
		require.ErrorContains(t, err, c.want)
		require.ErrorContains(t, err, "rejoin with a new ID")
	}

	// The steps of docs/operate/failover.md.
	for _, name := range []string{conf, raft, "dump.rdb"} {
		require.NoError(t, os.RemoveAll(filepath.Join(victim.Dir, name)))
	}
	require.NoError(t, victim.Restart())
	status, out := victim.admin("add-node", primary.Addr, "--replica")
	require.Zero(t, status, out)
	status, out = primary.admin("del-node", victim.id, "--yes")
	require.Zero(t, status, out)
	awaitVoters(t, nodes, "on", 3)
	require.Contains(t, primary.list("voters"), victim.do("CLUSTER MYID").Str)
}
