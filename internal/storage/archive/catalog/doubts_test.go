package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (m *model) doubts(r Request) Doubts {
	m.t.Helper()
	plan, err := m.load().Lineages[0].Plan(m.t.Context(), r)
	require.NoError(m.t, err)
	require.Len(m.t, plan.Sources, 1)
	return plan.Sources[0].Doubts
}

func TestAPrimaryMayHaveYieldedToAnIdleOne(t *testing.T) {
	for _, failovers := range []bool{false, true} {
		m := newModel(t)
		survivor := m.standalone()
		stale := survivor.detach()
		var want counts
		var contested string
		if failovers {
			survivor.serve(false, 0)
			stale.demote()
			want[0] = 1
			contested = survivor.layout.Lineage + "-copy"
		}
		due := time.UnixMilli(survivor.marks[0].Time + 22_000)
		stale.serve(false, 1)
		stale.demote()

		require.Equal(t, Doubts{Demoted: true, RivalDue: due, Contested: contested}, m.doubts(Request{}))

		m.pass(1)
		survivor.cut()
		m.requireOriginal(0, want)
		require.Zero(t, m.doubts(Request{}))
	}
}

func TestADemotionWithoutASuccessorIsADoubt(t *testing.T) {
	m := newModel(t)
	s := m.standalone()
	s.demote()
	pause := time.UnixMilli(m.now + 700)
	require.Equal(t, Doubts{Demoted: true}, m.doubts(Request{}))
	require.Equal(t, Doubts{Demoted: true}, m.doubts(Request{Before: pause}))
	s.serve(false, 0)
	require.Zero(t, m.doubts(Request{}))
	require.Zero(t, m.doubts(Request{Before: pause}))
	require.Zero(t, m.doubts(Request{At: pause}))
}

func TestThePauseAfterACrashIsADoubt(t *testing.T) {
	for _, restarted := range []bool{false, true} {
		m := newModel(t)
		s := m.standalone()
		last := time.UnixMilli(m.now)
		m.pass(5)
		s.serve(restarted, 0)
		require.Equal(t, Doubts{RivalDue: last.Add(22 * time.Second)}, m.doubts(Request{}))
		m.pass(30)
		s.cut()
		require.Zero(t, m.doubts(Request{}))
		require.Zero(t, m.doubts(Request{At: last}))
		require.Equal(t, Doubts{Crashed: true}, m.doubts(Request{At: last.Add(time.Second)}))
		require.Equal(t, Doubts{Crashed: true}, m.doubts(Request{Before: last.Add(time.Second)}))
	}
}

func TestAPrimaryThatAnElectionHasReplacedIsNoRival(t *testing.T) {
	m := newModel(t)
	s := m.shard("0-16383", 0)
	s.layout.IdleInterval = 10_000
	s.serve(true, 0)
	s.serve(false, 0)
	s.demote()
	s.serve(true, 0)
	require.Zero(t, m.doubts(Request{}))
}
