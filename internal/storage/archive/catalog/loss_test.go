package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestRetentionKeepsALostShardAfterALateRepair(t *testing.T) {
	const retention = 20 * time.Second
	m := newModel(t)
	lost, heir := m.shard("0-3", 0), m.shard("4-16383", 0)
	m.pass(1)
	lost.write(0)
	lost.cut()
	m.pass(100)
	repaired := time.UnixMilli(m.now - 1)
	heir.cut()
	heir.layout.Slots.Union(&lost.layout.Slots.Set)
	heir.describe()
	expireAfter := func(seconds int) {
		m.pass(seconds)
		heir.cut()
		m.expire(time.UnixMilli(m.now), retention)
	}

	expireAfter(19)
	plan, err := m.load().Lineages[0].Plan(t.Context(), Request{Before: repaired, Slots: &lost.layout.Slots.Set})
	require.NoError(t, err)
	require.Equal(t, counts{0: 1}, m.replay(plan))
	expireAfter(2)
	require.Empty(t, m.names(lost.layout.Prefix()))
}

func TestAnEmptyRestartIsNoLossOnceTheDataIsBack(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	run := func() {
		m.pass(1)
		s.write(0)
		s.cut()
		m.pass(20)
	}
	run()
	files, data := *s, m.counts
	s.restartEmpty()
	run()
	require.Len(t, m.load().Lineages[0].Losses(nil), 1)
	s.restartFrom(files, data)
	run()
	require.Empty(t, m.load().Lineages[0].Losses(nil))
	s.restartEmpty()
	run()
	require.Len(t, m.load().Lineages[0].Losses(nil), 1)
}

func TestBeforeIgnoresTheOffsetOfFilesThatCameBack(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	run := func(writes int) {
		m.pass(1)
		for range writes {
			s.write(0)
		}
		s.cut()
		m.pass(20)
	}
	run(10)
	files, data := *s, m.counts
	s.restartEmpty()
	run(1)
	down := time.UnixMilli(m.now - 1000)
	s.restartFrom(files, data)
	run(1)
	plan, err := m.load().Lineages[0].Plan(t.Context(), Request{Before: down})
	require.NoError(t, err)
	require.Equal(t, counts{0: 1}, m.replay(plan))
}
