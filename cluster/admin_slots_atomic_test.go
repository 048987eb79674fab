package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

func TestSetSlotNodeNeedsAMajorityInSyncMode(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(1)...)
	source, target, third := s.nodes[0], s.nodes[1], s.nodes[2]
	assign := func(n *simNode) (err error) {
		s.call(n, func(m *Machine) { err = m.SetSlotNode(s.now, 0, target.id(), 0) })
		return err
	}
	for _, n := range []*simNode{source, target, third} {
		require.Equal(t, TransferNeeded{source.id()}, assign(n))
	}
	require.False(t, source.m.MigratesAtomically(0, source.id(), target.id(), 1, false))

	s.call(s.nodes[5], func(m *Machine) {
		m.self.rec.Capabilities, m.dirty.record = ownCapabilities&^CapSyncKeyByKey, true
	})
	s.run(time.Second)
	require.True(t, source.m.MigratesAtomically(0, source.id(), target.id(), 1, false), "a member runs 0.6.0")
	require.False(t, target.m.MigratesAtomically(0, source.id(), target.id(), 0, false), "the source decides")
	require.Equal(t, errKeyByKey, assign(source))
	require.Equal(t, ErrOwnerUnconfirmed, assign(third))

	s.moveKeys(source, target, slots.Range{First: 0, Last: 2047})
	for deadline := s.now + 5*time.Second; assign(third) != nil; s.run(time.Millisecond) {
		require.Less(t, s.now, deadline)
	}
	require.Equal(t, target.m.self, target.m.bound[0])
	require.False(t, target.m.self.claimsProvisionally(0))
	s.run(time.Second)
	require.NoError(t, assign(source))
	require.NoError(t, assign(target))
}

func TestBothSidesChooseTheSameMigration(t *testing.T) {
	s := newSim(t, 1, 3)
	s.create(3)
	s.until(10*time.Second, "ok", s.allOK)
	source, target := s.nodes[0], s.nodes[1]
	atomic := func(n *simNode, keys int) bool {
		return n.m.MigratesAtomically(0, source.id(), target.id(), keys, false)
	}
	archive := func(n *simNode, on bool) {
		n.cfg.Archive = on
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		s.run(time.Second)
	}
	for _, n := range []*simNode{source, target} {
		require.False(t, atomic(source, 1) || atomic(target, 0))
		archive(n, true)
		require.True(t, atomic(source, 1) && atomic(target, 0))
		require.False(t, atomic(target, 1), "stray keys")
		archive(n, false)
	}

	s.call(source, func(m *Machine) { s.must(m.SetSlotMigrating(s.now, 0, target.id())) })
	archive(target, true)
	require.False(t, atomic(source, 1), "an open migration")

	s.call(source, func(m *Machine) {
		m.self.rec.Capabilities, m.dirty.record = ownCapabilities&^capAtomicSetSlot, true
	})
	s.run(time.Second)
	require.False(t, atomic(target, 0), "an older source would mark the slot as migrating")
}
