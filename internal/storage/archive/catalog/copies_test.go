package catalog

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func (m *model) standalone() *shard {
	s := m.shard("0-16383", 0)
	s.layout.Standalone, s.layout.IdleInterval = true, 10_000
	m.manifest(s.layout.Name(), &s.layout)
	m.pass(1)
	s.cut()
	return s
}

// detach returns a replica or a copied directory that gets no further writes.
func (s *shard) detach() *shard {
	other := *s
	other.stream = slices.Clone(s.stream)
	return &other
}

// serve begins a branch, uploads one write, and returns its time.
func (s *shard) serve(restarted bool, slot slots.Slot) int64 {
	s.pass(1)
	s.promote(restarted)
	s.pass(1)
	s.write(slot)
	s.cut()
	return s.now
}

func (s *shard) demote() {
	s.pass(5)
	s.cut()
	s.manifest(format.Name{Folder: s.layout.Folder, Kind: format.EndManifest}, &format.End{Reason: format.Demoted, Offset: s.here().Offset})
}

// work uploads a write after some seconds, and returns its time.
func (s *shard) work(seconds int) int64 {
	s.pass(seconds)
	s.write(0)
	s.cut()
	return s.now
}

// requireOriginal restores the lineage that is no copy.
func (m *model) requireOriginal(at int64, want counts) {
	m.t.Helper()
	got, err := m.restore(m.load().Lineages[0], at)
	require.NoError(m.t, err)
	require.Equal(m.t, want, got)
}

func TestARestoredServerThatRestartsEarlyIsNoCopy(t *testing.T) {
	m := newModel(t)
	abandoned := m.standalone()
	restored := abandoned.detach()
	abandoned.serve(true, 0)
	for range 3 {
		restored.serve(true, 1)
	}
	m.pass(30)
	restored.cut()
	at := m.now
	require.Len(t, m.load().Lineages, 1)
	m.requireOriginal(at, counts{1: 3})

	abandoned.serve(true, 0)
	m.pass(5)
	restored.cut()
	m.requireOriginal(at, counts{1: 3})
	m.requireOriginal(0, counts{1: 3})
}

func TestACopyStaysApartIfItAndTheOriginalRestart(t *testing.T) {
	m := newModel(t)
	original := m.standalone()
	clone := original.detach()
	original.serve(true, 0)
	at := clone.serve(true, 1)
	original.serve(true, 0)
	m.pass(30)
	clone.serve(true, 1)
	original.cut()
	m.requireOriginal(at, counts{0: 1})
}

func TestAMistakenPromotionHidesNoPointAfterManualFailovers(t *testing.T) {
	for _, keepsRunning := range []bool{false, true} {
		m := newModel(t)
		s := m.standalone()
		stray := s.detach()
		stray.serve(false, 1)
		if !keepsRunning {
			stray.demote()
		}
		m.pass(5)
		s.write(0)
		at := m.now
		for i := range 2 {
			s.demote()
			s.serve(false, 0)
			if keepsRunning {
				m.pass(5)
				stray.cut()
			}
			m.requireOriginal(at, counts{0: 1})
			m.requireOriginal(0, counts{0: 2 + i})
		}
	}
}

func TestAPrimaryThatWakesAfterTwoFailoversHidesNeither(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		m := newModel(t)
		hung := m.standalone()
		first := hung.detach()
		hung.write(0)
		second := hung.detach()
		at := first.serve(false, 1)
		second.layout.Promoted = restarted
		second.serve(restarted, 2)
		hung.demote()
		m.pass(30)
		second.cut()
		require.Len(t, m.load().Lineages, 1)
		m.requireOriginal(at, counts{1: 1})
		m.requireOriginal(0, counts{0: 1, 2: 1})
	}
}

func TestAHungPrimaryHidesNoSuccessorThatFailedBeforeItHadAReplica(t *testing.T) {
	m := newModel(t)
	hung := m.standalone()
	at := hung.detach().serve(false, 1)
	m.pass(30)
	hung.detach().serve(false, 2)
	hung.demote()
	require.Len(t, m.load().Lineages, 1)
	m.requireOriginal(at, counts{1: 1})
}

func TestAMistakenPromotionThatRunsDuringASentinelFailoverHidesNoPoint(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		m := newModel(t)
		old := m.standalone()
		stray := old.detach()
		stray.serve(false, 1)
		at := old.work(60)
		if restarts {
			stray.serve(true, 1)
		}
		s := old.detach()
		s.serve(false, 0)
		old.demote()
		stray.cut()
		s.work(5)
		m.requireOriginal(at, counts{0: 1})
		m.requireOriginal(0, counts{0: 3})
		require.Equal(t, s.layout.Lineage+"-copy", m.doubts(Request{}).Contested)
	}
}

func TestAKilledCopyExpires(t *testing.T) {
	m := newModel(t)
	s := m.standalone()
	s.detach().serve(false, 1)
	for minute := 1; minute <= 20; minute++ {
		s.work(60)
		s.base()
		_, err := ApplyRetention(t.Context(), m, s.layout.Branch, time.UnixMilli(m.now), 270*time.Second)
		require.NoError(t, err)
		require.Equal(t, minute < 5, len(m.load().Lineages) == 2, "minute %d", minute)
		m.requireOriginal(0, counts{0: minute})
	}
	require.Less(t, len(m.names(s.layout.Prefix()+"stream/")), 10)
}

// A primary goes through mistaken promotions of its replicas, failovers and crashes. If they are far enough apart, each
// time restores its data. Otherwise a time may also be refused or doubted, but other data never passes for it.
func TestRandomMistakesAndFailovers(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(200) {
		m, r := newModel(t), rand.New(rand.NewPCG(seed, 0))
		s, truth, apart := m.standalone(), map[int64]int{}, seed%2 == 0
		work := func(seconds int) {
			at := s.work(seconds)
			truth[at] = m.counts[0]
		}
		for range 5 {
			switch other := s.detach(); r.IntN(5) {
			case 0, 1:
				other.serve(false, 1)
				work(1 + r.IntN(5))
				other.cut()
				if r.IntN(2) == 0 { // otherwise it is killed
					other.demote()
				}
			case 2: // as SENTINEL FAILOVER, which demotes last
				s.serve(false, 0)
				other.demote()
			case 3:
				s.demote()
				s.serve(false, 0)
			case 4:
				s.serve(r.IntN(2) == 0, 0)
			}
			if work(1 + r.IntN(5)); apart {
				work(30)
			}
		}
		if r.IntN(2) == 0 { // a mistaken REPLICAOF
			s.demote()
		}
		truth[0] = m.counts[0]
		l := m.load().Lineages[0]
		for at, want := range truth {
			var request Request
			if at > 0 {
				request.At = time.UnixMilli(at)
			}
			plan, err := l.Plan(t.Context(), request)
			if apart || err == nil && plan.Sources[0].Doubts == (Doubts{}) {
				require.NoError(t, err, "seed %d at %d", seed, at)
				require.Equal(t, counts{0: want}, m.replay(plan), "seed %d at %d", seed, at)
			}
		}
	}
}
