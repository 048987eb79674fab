//go:build release

package compat

import (
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestRollingUpgradeWithAutopilot upgrades a synchronous cluster with the autopilot, fixed voters and a shared state, under
// writes. No node may lose its ID, and no acknowledged write may be lost.
func TestRollingUpgradeWithAutopilot(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	oldBin, newBin := lastRelease.binary(t), current(t)
	u := startPilotedUpgrade(t, oldBin)
	c := dial(t, u.owner("{b}"))
	c.fillSketches("{b}static:")
	c.do("FT.CREATE", "kept", "SCHEMA", "t", "TEXT")
	before := staticContent(t, u.primaries...)

	voter := u.replicaWithVote()
	u.restart(voter, newBin)
	u.promote(voter)
	u.unbalance() // between a primary of each release
	admin(t, oldBin, "check", voter.Addr)
	admin(t, newBin, "check", voter.Addr)

	// The old release drops what it does not know of nodes.conf. That must not look like a restored directory.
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
		require.Contains(t, texts(do(t, s, "FT._LIST")), "kept")
		setAside, err := filepath.Glob(filepath.Join(s.Dir, "forgotten-*"))
		require.NoError(t, err)
		require.Empty(t, setAside)
	}
	admin(t, newBin, "check", voter.Addr)
}

// pilotedUpgrade is a cluster of two shards with one replica each, whose roles the autopilot assigns.
type pilotedUpgrade struct {
	t         *testing.T
	nodes     []*testserver.Server
	ids       []string
	primaries []*testserver.Server // as of the last check
	writers   []*writer
	checks    int
}

func startPilotedUpgrade(t *testing.T, bin testserver.Binary) *pilotedUpgrade {
	u := &pilotedUpgrade{t: t, nodes: startPiloted(t, bin, "", freePorts(t, 4), "--cluster-shards", "2", "--cluster-replicas", "1")}
	share(t, awaitGoal(t, u.nodes, 2)[0])
	var addrs []string
	for _, s := range u.nodes {
		addrs = append(addrs, s.Addr)
		u.ids = append(u.ids, nodeID(t, s))
	}
	for _, tag := range []string{"{b}", "{a}"} { // one hash tag in each half of the slots
		c := dial(t, u.owner(tag))
		c.fill(tag + "static:")
		c.fillNewTypes(tag + "static:")
		u.writers = append(u.writers, startWriter(t, tag, addrs, true))
	}
	u.check()
	return u
}

// replicaWithVote returns a replica that is a voter.
func (u *pilotedUpgrade) replicaWithVote() *testserver.Server {
	v := do(u.t, u.nodes[0], "CLUSTER", "VOTERS")
	voters := texts(v.Elems[slices.Index(texts(v), "voters")+1])
	return u.nodes[slices.IndexFunc(u.nodes, func(s *testserver.Server) bool {
		return !slices.Contains(u.primaries, s) && slices.Contains(voters, nodeID(u.t, s))
	})]
}

// check waits for the goal, verifies the data, and has the voters commit a change that every node must apply.
func (u *pilotedUpgrade) check() {
	t := u.t
	for _, w := range u.writers {
		w.awaitProgress(t)
	}
	u.primaries = awaitGoal(t, u.nodes, 2)
	for _, w := range u.writers {
		w.verify(t, u.owner(w.tag))
	}
	u.checks++
	value := strconv.Itoa(u.checks)
	poll.Until(t, func() bool {
		_, err := u.nodes[u.checks%len(u.nodes)].Do("CLUSTER", "CONFIG", "SET", "slowlog-max-len", value)
		return err == nil
	}, "a Raft leader")
	for i, s := range u.nodes {
		poll.Until(t, func() bool { return do(t, s, "CONFIG", "GET", "slowlog-max-len").Elems[1].Str == value }, s.Addr+" to apply the setting")
		poll.Equal(t, "3", func() string { return info(t, s, "cluster_voters_reachable") }, s.Addr+" to reach all voters")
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

// unbalance migrates 512 slots, including one that is written, and waits until the autopilot has moved as many back.
func (u *pilotedUpgrade) unbalance() {
	from, to := u.owner("{b}"), u.owner("{a}")
	do(u.t, from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3072", "3583", "NODE", nodeID(u.t, to))
	poll.Contains(u.t, "migrated to node "+nodeID(u.t, from), func() string { return to.Log() }, "the autopilot's migration")
	u.check()
}

func (u *pilotedUpgrade) owner(tag string) *testserver.Server {
	var i int
	poll.Until(u.t, func() bool {
		i = slices.IndexFunc(u.nodes, func(s *testserver.Server) bool { _, err := s.Do("EXISTS", tag); return err == nil })
		return i >= 0
	}, "the owner of "+tag)
	return u.nodes[i]
}
