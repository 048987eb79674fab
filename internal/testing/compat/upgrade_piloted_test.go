//go:build release

package compat

import (
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestRollingUpgradeWithAutopilot upgrades a synchronous cluster with the autopilot, fixed voters and a shared state, under
// writes. No node may lose its ID, and no acknowledged write may be lost.
func TestRollingUpgradeWithAutopilot(t *testing.T) {
	t.Parallel()
	oldBin, newBin := thirdRelease.binary(t), current(t)
	u := startPilotedUpgrade(t, oldBin)
	before := staticContent(t, u.primaries...)

	u.restart(u.nodes[3], newBin)
	voter := u.replicaWithVote()
	u.restart(voter, newBin)
	u.scale(2) // both releases are members
	admin(t, oldBin, "check", voter.Addr)
	admin(t, newBin, "check", voter.Addr)

	// The old release drops what it does not know of nodes.conf. That must not look like a restored directory.
	u.promote(voter)
	u.restart(voter, oldBin)
	u.promote(voter)
	u.restart(voter, newBin)
	for _, s := range u.nodes {
		if s.Binary == oldBin {
			u.restart(s, newBin)
		}
	}

	u.primaries[0].Crash()
	require.NoError(t, u.primaries[0].Restart())
	u.check()
	for _, w := range u.writers {
		w.stop()
		t.Logf("%d acknowledged writes to %s", len(w.confirmedWrites()), w.tag)
	}
	require.Equal(t, before, staticContent(t, u.primaries...))
	for _, s := range u.nodes {
		require.Contains(t, sharedState(t, s), "user app on")
		setAside, err := filepath.Glob(filepath.Join(s.Dir, "forgotten-*"))
		require.NoError(t, err)
		require.Empty(t, setAside)
	}
	admin(t, newBin, "check", voter.Addr)
}

// pilotedUpgrade is a cluster of four nodes whose roles the autopilot assigns.
type pilotedUpgrade struct {
	t         *testing.T
	nodes     []*testserver.Server
	ids       []string
	shards    int
	primaries []*testserver.Server // as of the last check
	writers   []*writer
	checks    int
}

func startPilotedUpgrade(t *testing.T, bin testserver.Binary) *pilotedUpgrade {
	u := &pilotedUpgrade{t: t, nodes: startPiloted(t, bin, "", freePorts(t, 4)), shards: 1}
	primary := awaitGoal(t, u.nodes, 1)[0]
	share(t, primary)
	var addrs []string
	for _, s := range u.nodes {
		addrs = append(addrs, s.Addr)
		u.ids = append(u.ids, nodeID(t, s))
	}
	for _, tag := range []string{"{b}", "{a}"} { // one hash tag in each half of the slots
		c := dial(t, primary)
		c.fill(tag + "static:")
		c.fillNewTypes(tag + "static:")
		u.writers = append(u.writers, startWriter(t, tag, addrs, true))
	}
	u.check()
	return u
}

// replicaWithVote returns a replica of the old release that is a voter.
func (u *pilotedUpgrade) replicaWithVote() *testserver.Server {
	v := do(u.t, u.nodes[0], "CLUSTER", "VOTERS")
	voters := texts(v.Elems[slices.Index(texts(v), "voters")+1])
	return u.nodes[slices.IndexFunc(u.nodes, func(s *testserver.Server) bool {
		return s != u.primaries[0] && s.Binary != current(u.t) && slices.Contains(voters, nodeID(u.t, s))
	})]
}

// check waits for the goal, verifies the data, and has the voters commit a change that every node must apply.
func (u *pilotedUpgrade) check() {
	t := u.t
	for _, w := range u.writers {
		w.awaitProgress(t)
	}
	u.primaries = awaitGoal(t, u.nodes, u.shards)
	for _, w := range u.writers {
		var owner int
		await(t, "the owner of "+w.tag, func() bool {
			owner = slices.IndexFunc(u.nodes, func(s *testserver.Server) bool { _, err := s.Do("EXISTS", w.tag); return err == nil })
			return owner >= 0
		})
		w.verify(t, u.nodes[owner])
	}
	u.checks++
	value := strconv.Itoa(u.checks)
	await(t, "a Raft leader", func() bool {
		_, err := u.nodes[u.checks%len(u.nodes)].Do("CLUSTER", "CONFIG", "SET", "slowlog-max-len", value)
		return err == nil
	})
	for i, s := range u.nodes {
		await(t, s.Addr+" to apply the setting", func() bool { return do(t, s, "CONFIG", "GET", "slowlog-max-len").Elems[1].Str == value })
		await(t, s.Addr+" to reach all voters", func() bool { return info(t, s, "cluster_voters_reachable") == "3" })
		require.Equal(t, u.ids[i], nodeID(t, s))
		require.NotContains(t, s.Log(), "Cluster bus: refused")
		require.Equal(t, "0", info(t, s, "unexpected_error_replies"))
	}
}

func (u *pilotedUpgrade) restart(s *testserver.Server, bin testserver.Binary) {
	u.t.Logf("restart the %s %s as %s", info(u.t, s, "role"), s.Addr, bin.Name)
	awaitAOF(u.t, s)
	require.NoError(u.t, s.Stop(deadline))
	require.NoError(u.t, s.RestartAs(bin))
	u.check()
}

func (u *pilotedUpgrade) promote(s *testserver.Server) {
	if !slices.Contains(u.primaries, s) {
		u.t.Logf("manual failover to %s", s.Addr)
		admin(u.t, current(u.t), "failover", s.Addr)
		u.check()
	}
}

func (u *pilotedUpgrade) scale(shards int) {
	u.t.Logf("scale to %d shards", shards)
	u.shards = shards
	do(u.t, u.nodes[0], "CLUSTER", "AUTOPILOT", "SCALE", "SHARDS", strconv.Itoa(shards), "REPLICAS", strconv.Itoa(len(u.nodes)/shards-1))
	u.check()
}
