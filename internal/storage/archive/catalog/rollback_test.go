package catalog

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// volumes is a snapshot of the directories of all shards.
type volumes struct {
	shards []shard
	epoch  uint64
	counts counts
}

func (m *model) snapshot(shards []*shard) volumes {
	v := volumes{epoch: m.epoch, counts: m.counts}
	for _, s := range shards {
		v.shards = append(v.shards, *s)
	}
	return v
}

// restartFrom restarts a shard from an older copy of itself.
func (s *shard) restartFrom(old shard, data counts) {
	*s = old
	s.stream = slices.Clone(old.stream)
	for slot := range data {
		if s.layout.Slots.Has(slots.Slot(slot)) {
			s.counts[slot] = data[slot]
		}
	}
	s.promote(true)
	s.base()
}

func (s *shard) restartEmpty() {
	empty := *s
	empty.stream, empty.layout.ReplID = []byte{ping}, ""
	s.restartFrom(empty, counts{})
}

// simulateRollbacks calls check after each step, when all shards have uploaded their writes.
func simulateRollbacks(m *model, r *rand.Rand, check func()) (down map[int64]bool) {
	down = map[int64]bool{}
	stop := func() {
		for m.pass(1); r.IntN(3) > 0; m.pass(1) {
			down[m.now] = true
		}
	}
	shards := []*shard{m.shard("0-1", 0), m.shard("2-3", 0), m.shard("4-16383", 0)}
	for _, s := range shards {
		s.cut()
	}
	snapshots := []volumes{m.snapshot(shards)}
	for range 40 {
		slot := slots.Slot(r.IntN(4))
		i := slices.IndexFunc(shards, func(s *shard) bool { return s.layout.Slots.Has(slot) })
		s, other, v := shards[i], shards[r.IntN(3)], snapshots[r.IntN(len(snapshots))]
		switch event := r.IntN(10); {
		case event == 0:
			snapshots = append(snapshots, m.snapshot(shards))
			stop()
			s.promote(true)
		case event <= 2:
			stop()
			m.epoch = v.epoch
			for i, s := range shards {
				s.restartFrom(v.shards[i], v.counts)
			}
		case event == 3 && v.shards[i].layout.Slots == s.layout.Slots:
			stop()
			s.restartFrom(v.shards[i], v.counts)
		case event == 4:
			stop()
			s.restartEmpty()
		case event == 5:
			stop()
			s.promote(false)
		case event == 6 || other == s:
			s.base()
		default:
			s.layout.ReleasedTo = other.layout.Shard
			s.give(slot, other)
			s.layout.ReleasedTo = ""
		}
		m.pass(1)
		for _, s := range shards {
			for slot := range slots.Slot(4) {
				for n := r.IntN(4); n > 0 && s.layout.Slots.Has(slot); n-- {
					s.write(slot)
				}
			}
			s.cut()
		}
		check()
	}
	return down
}

func TestRollbacksNeverChangeThePast(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(12) {
		m, r := newModel(t), rand.New(rand.NewPCG(seed, 1))
		answered := map[int64]bool{}
		// check accepts a new gap only before kept.
		check := func(kept int64, oneIn int) {
			c := m.load()
			require.Len(t, c.Lineages, 1)
			for _, at := range slices.Sorted(maps.Keys(m.truth)) {
				was, asked := answered[at]
				if asked && r.IntN(oneIn) > 0 {
					continue
				}
				got, err := m.restore(c.Lineages[0], at)
				if err == nil {
					require.Equal(t, m.truth[at], got, "seed %d at %d", seed, at)
				}
				if !asked {
					answered[at] = err == nil
				} else if was && at >= kept {
					require.NoError(t, err, "seed %d", seed)
				}
			}
			got, err := m.restore(c.Lineages[0], 0)
			if err == nil || kept < m.now {
				require.Equal(t, m.counts, got, "seed %d: %v", seed, err)
			}
		}
		down := simulateRollbacks(m, r, func() { check(0, 20) })
		check(0, 1)
		for at, ok := range answered {
			require.True(t, ok || down[at], "seed %d has a gap at %d", seed, at)
		}
		all := maps.Clone(m.objects)
		for _, age := range []int64{45_000, 20_000, 5000} {
			m.expire(time.UnixMilli(m.now), time.Duration(age)*time.Millisecond)
			check(m.now-age, 1)
		}
		m.objects = all
		for _, age := range []int64{45_000, 20_000, 5000} { // a lifecycle rule
			maps.DeleteFunc(m.objects, func(_ string, o stored) bool { return o.at < m.now-age })
			check(m.now, 1)
		}
	}
}

func (m *model) expire(now time.Time, retention time.Duration) {
	own := format.Branch{Folder: format.Folder{Lineage: m.names("")[0][:format.IDLen]}}
	_, err := ApplyRetention(m.t.Context(), m, own, now, retention)
	require.NoError(m.t, err)
}

func TestAnOutdatedClaimDoesNotHideALostOwner(t *testing.T) {
	m := newModel(t)
	s, owner := m.shard("0-3", 0), m.shard("4-16383", 0)
	old := *s
	m.pass(1)
	s.give(0, owner)
	m.pass(1)
	owner.write(0)
	owner.cut()
	m.pass(60)
	s.restartFrom(old, counts{})
	m.pass(1)
	s.cut()
	s.layout.Slots.Remove(0)
	s.layout.ReleasedTo = owner.layout.Shard
	s.describe()
	m.requireLatest(m.load().Lineages[0], counts{0: 1})
}

func TestLosses(t *testing.T) {
	claim := func(s *shard) {
		s.cut()
		s.layout.Slots.Add(0)
		s.describe()
	}
	for name, test := range map[string]struct {
		lost  bool
		event func(s, other *shard)
	}{
		"fix":           {true, func(_, other *shard) { claim(other) }},
		"a new shard":   {true, func(s, _ *shard) { s.shard("0", 0) }},
		"empty restart": {true, func(s, _ *shard) { s.restartEmpty() }},
		"DELSLOTS":      {true, func(s, other *shard) { s.cut(); s.layout.Slots.Remove(0); s.describe(); claim(other) }},
		"restart":       {false, func(s, _ *shard) { s.promote(true) }},
		"failover":      {false, func(s, _ *shard) { s.promote(false) }},
		"migration":     {false, func(s, other *shard) { s.layout.ReleasedTo = other.layout.Shard; s.give(0, other) }},
		"crashed source": {false, func(s, other *shard) {
			claim(other)
			s.layout.Slots.Remove(0)
			s.stream = append(s.stream, ping)
			s.promote(true)
		}},
	} {
		m := newModel(t)
		s, other := m.shard("0-3", 0), m.shard("4-16383", 0)
		m.pass(1)
		s.write(0)
		s.cut()
		m.pass(20)
		test.event(s, other)
		l := m.load().Lineages[0]
		losses := l.Losses(nil)
		require.Equal(t, test.lost, len(losses) > 0, name)
		for _, loss := range losses {
			plan, err := l.Plan(t.Context(), Request{Before: loss.Before, Slots: loss.Slots})
			require.NoError(t, err, name)
			require.Equal(t, counts{0: 1}, m.replay(plan), name)
		}
	}
}

// The second primary's fork does not show whether the store has all writes of the first.
func TestAFailoverThatMissesABranchLeavesAGap(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	m.pass(1)
	s.cut()
	detached := s.detach()
	s.promote(false)
	m.pass(1)
	s.cut()
	m.pass(1)
	s.write(0)
	written := m.now
	m.pass(5)
	detached.promote(false)
	m.pass(1)
	detached.cut()
	_, err := m.restore(m.load().Lineages[0], written)
	require.ErrorAs(t, err, new(*GapError))
}
