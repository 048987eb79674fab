package hotkeys

import (
	"bytes"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

func TestRankingFindsHeavyKeysInBoundedMemory(t *testing.T) {
	r := newRanking()
	for i := range 50 * capacity {
		r.add(uint64(i+2), []byte(strconv.Itoa(i)), 1)
		if i%100 == 0 {
			r.add(0, []byte("hot"), 2)
			r.add(1, bytes.Repeat([]byte("w"), maxName+5), 1)
		}
	}
	require.Len(t, r.byHash, capacity)
	top := r.top(3)
	require.Equal(t, ranked{"hot", 1024}, top[0])
	require.Contains(t, top[1].key, "w... (5 more bytes)")
	require.EqualValues(t, 1, top[2].weight, "inherited weight is not reported")
}

func TestSlotsAndSampling(t *testing.T) {
	selected := new(slots.Set)
	selected.Add(1)
	s := newSession(options{net: true, count: 10, ratio: 4, slots: selected})
	for range 4000 {
		s.record([]core.Key{{Bytes: []byte("in"), Slot: 1}}, 1, 1)
		s.record([]core.Key{{Bytes: []byte("out"), Slot: 2}}, 1, 1)
	}
	require.EqualValues(t, 8000, s.all.bytes.Load())
	require.EqualValues(t, 4000, s.selected.bytes.Load())
	require.InDelta(t, 1000, s.sampled.bytes.Load(), 400)
	require.Equal(t, []ranked{{"in", s.sampled.bytes.Load()}}, s.byNet.top(10))
}

func TestDurationEndsTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tr Tracker
		s := newSession(options{cpu: true, duration: time.Minute})
		tr.active.Store(s)
		time.Sleep(59 * time.Second)
		require.True(t, s.running())
		time.Sleep(2 * time.Second)
		require.False(t, s.running())
		tr.Record(nil, 1, 1)
		require.False(t, tr.Active())
		require.Zero(t, s.all.nanos.Load())
	})
}

func FuzzParseOptions(f *testing.F) {
	f.Add([]byte("METRICS 2 CPU NET COUNT 3 DURATION 1 SAMPLE 2"))
	f.Add([]byte("metrics 1 net slots 2 1"))
	f.Fuzz(func(t *testing.T, line []byte) {
		if o, problem := parseOptions(bytes.Fields(line), nil); problem == "" {
			require.True(t, (o.cpu || o.net) && o.count > 0 && o.ratio > 0)
		}
	})
}
