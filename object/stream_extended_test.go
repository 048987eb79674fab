package object

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// dumpExtended adds the state of Redis 8.8 to dumpStream, and checks its counters and the queues.
func dumpExtended(t *testing.T, s *Stream) string {
	var b strings.Builder
	nacked, records := 0, 0
	s.EachGroup(func(g *StreamGroup) bool {
		var released, owned, queued []StreamPending
		g.EachNacked(func(p StreamPending) bool {
			released = append(released, p)
			return true
		})
		g.EachPending(StreamID{}, func(p StreamPending) bool {
			if !p.Nacked() {
				owned = append(owned, p)
			}
			return true
		})
		g.EachQueued(func(p StreamPending) bool {
			queued = append(queued, p)
			return true
		})
		require.Len(t, released, g.Nacked())
		require.Equal(t, g.Pending(), len(released)+len(owned))
		want := released
		if g.Indexed() {
			slices.SortStableFunc(owned, func(a, b StreamPending) int { return cmp.Compare(a.Time, b.Time) })
			want = append(want, owned...)
		}
		require.Equal(t, want, queued)
		require.Equal(t, len(want), int(g.h.queue.n), "stale cells")
		nacked += len(released)
		fmt.Fprintln(&b, queued)
		return true
	})
	s.EachProducer(func(p *StreamProducer) bool {
		require.Positive(t, p.Len())
		p.EachRecord(func(iid []byte, id StreamID) bool {
			found, _ := s.FindRecord(p.Name(), iid)
			require.Equal(t, id, found)
			records++
			fmt.Fprintf(&b, "%q %q %v\n", p.Name(), iid, id)
			return true
		})
		return true
	})
	require.Equal(t, []int{nacked, records}, []int{s.Nacked(), s.Records()})
	return dumpStream(s) + b.String()
}

// changeExtended makes a random change without regard to the twin's groups.
func (g *streamGame) changeExtended() {
	s, id := &g.s, g.anyID()
	name := []byte(g.pick("g1", "g2", strings.Repeat("n", 600)))
	_, err := s.CreateGroup(name, id, UnknownRead)
	require.NoError(g.t, err)
	pid := []byte(g.pick("p", "q", strings.Repeat("p", 600), fmt.Sprint(g.r.IntN(300))))
	switch n := g.r.IntN(1000); {
	case n < 150:
		g.add()
	case n < 400:
		require.NoError(g.t, s.PutRecord(pid, fmt.Append(nil, g.r.IntN(400), g.pick("", strings.Repeat("i", 600))), id))
		s.LimitRecords(pid)
	case n < 420:
		s.ExpireRecords(1000+int64(id.MS), 20)
	case n < 430:
		_, err = s.TrimEntries(StreamTrim{MaxLen: s.Len() * 9 / 10}, g.r.IntN(2) == 0, func(StreamID) {})
	case n == 430:
		s.ClearRecords()
	case n == 431:
		_, err = s.DestroyGroup(name)
	default:
		g.changeExtendedGroup(name, id)
	}
	require.NoError(g.t, err)
}

func (g *streamGame) changeExtendedGroup(name []byte, id StreamID) {
	group, _, err := g.s.OpenGroup(name)
	require.NoError(g.t, err)
	consumer := []byte(g.pick("a", "b"))
	switch n := g.r.IntN(300); {
	case n < 80:
		err = group.Nack(id, 1)
	case n < 130:
		_, err = group.Acknowledge(id)
	case n == 130:
		_, _, err = group.DeleteConsumer(consumer)
	case n == 131:
		err = group.IndexPending()
	default:
		c, _, err := group.OpenConsumer(consumer, 1)
		require.NoError(g.t, err)
		require.NoError(g.t, group.Assign(&c, StreamPending{ID: id, Time: g.r.Int64N(50), Count: 1}))
		group.SetLast(g.w.last)
	}
	require.NoError(g.t, err)
}

// The trees of an extended stream are frozen by snapshots, copied, moved and freed like the others.
func TestExtendedStreamTrees(t *testing.T) {
	testrun.Tier2(t)
	sp, other := newSpace(t), newSpace(t)
	g := newStreamGame(t, sp, 3, StreamLimits{4096, 10})
	g.s.SetIdmpLimits(IdmpLimits{Duration: 1, MaxSize: 150})
	for range 12 {
		sp.Freeze()
		frozen, was := bytes.Clone(g.value), dumpExtended(t, &g.s)
		for range 800 {
			g.changeExtended()
		}
		old := StreamOf(sp, frozen)
		require.Equal(t, was, dumpExtended(t, &old))
		sp.Thaw()
	}
	require.True(t, g.s.Nacked() > 0 && g.s.Records() > 0)
	want := dumpExtended(t, &g.s)

	copied, err := Copy(other, sp, TypeStream, EncStream, g.value)
	require.NoError(t, err)
	require.EqualValues(t, other.Arena.Stats().Entries, Bytes(other, TypeStream, EncStream, copied))

	sp.Arena.BeginEvacuation(1)
	for Evacuate(sp, TypeStream, EncStream, g.value, 50) > 0 {
	}
	sp.Arena.EndEvacuation()
	require.Equal(t, want, dumpExtended(t, &g.s))
	require.True(t, Detach(sp, TypeStream, EncStream, g.value).Free(maxInt))
	require.Zero(t, sp.Arena.Stats().Entries)

	c := StreamOf(other, copied)
	require.Equal(t, want, dumpExtended(t, &c))
}
