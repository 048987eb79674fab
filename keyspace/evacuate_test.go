package keyspace

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/object"
	"clusternode/slots"
)

func TestOneRoundPacksALargeValue(t *testing.T) {
	testrun.Tier2(t)
	ks := newTest(t, Options{})
	key, limits := []byte("jobs"), object.HashLimits{Entries: 128, Value: 64}
	p := ks.Part(0, slots.Of(key))
	kept, dropped := object.NewHashBuilder(p.Space(), nil, true), object.NewHashBuilder(p.Space(), nil, true)
	for i := range 30_000 {
		b := dropped
		if i%3 == 0 {
			b = kept
		}
		_, err := b.Hash.Set(fmt.Append(nil, i), make([]byte, 600), 0, limits)
		require.NoError(t, err)
	}
	enc, value := kept.Value()
	_, err := p.Put(ks.Hash(key), key, TypeHash, enc, value, 0, false, 0)
	require.NoError(t, err)
	enc, value = dropped.Value()
	p.DiscardTrees(TypeHash, enc, value)

	require.Greater(t, ks.pageUse().gaps, int64(10<<20))
	ks.Evacuate()
	require.Less(t, ks.pageUse().gaps, int64(1<<20))
	require.Equal(t, 10_000, ks.fieldsOf("jobs"))
}

func TestMixedSizesInManyDatabases(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	const keys = 12_000
	ks, rng := newTest(t, Options{}), rand.New(rand.NewPCG(1, 2))
	locate := func(i int) (*Part, uint64, []byte) {
		key := fmt.Append(nil, "page:", i)
		return ks.Part(i%DefaultDatabases, slots.Of(key)), ks.Hash(key), key
	}
	values := make([][]byte, keys)
	for i := range values {
		p, hash, key := locate(i)
		values[i] = bytes.Repeat([]byte{byte(i)}, int(math.Exp(7+1.3*rng.NormFloat64())))
		_, err := p.Put(hash, key, TypeString, EncRaw, values[i], 0, false, 0)
		require.NoError(t, err)
	}
	require.Less(t, ks.pageUse().gaps, int64(2<<20))

	for i := range values {
		if p, hash, key := locate(i); i%5 != 0 {
			p.Remove(hash, key)
		}
	}
	require.Greater(t, ks.pageUse().gaps, int64(8<<20))
	ks.Evacuate()
	require.Less(t, ks.pageUse().gaps, int64(2<<20))
	for i := 0; i < keys; i += 5 {
		p, hash, key := locate(i)
		require.Equal(t, values[i], p.Find(hash, key).Value())
	}
}

func TestEvacuationPace(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		name   string
		now    pageUse
		moved  bool
		waited time.Duration
		want   bool
	}{
		{"few gaps", pageUse{100 * mib, 2 * mib}, true, time.Hour, false},
		{"growth despite new gaps", pageUse{105 * mib, 15 * mib}, false, 0, true},
		{"growth of data", pageUse{200 * mib, 11 * mib}, false, evacuatePause, false},
		{"deletion, at once", pageUse{100 * mib, 50 * mib}, false, 0, false},
		{"deletion, later", pageUse{100 * mib, 50 * mib}, false, evacuatePause, true},
		{"the rest of a useful round", pageUse{95 * mib, 5 * mib}, true, evacuatePause, true},
		{"gaps that stayed", pageUse{100 * mib, 10 * mib}, false, time.Minute, false},
		{"gaps that stayed, much later", pageUse{100 * mib, 10 * mib}, false, time.Hour, true},
	} {
		var p evacuationPace
		p.begin(pageUse{100 * mib, 10 * mib})
		p.took, p.moved = time.Second, c.moved
		require.Equal(t, c.want, p.due(p.ended.Add(c.waited), c.now), c.name)
	}
}

func TestEvacuationMovesDeadlineBounds(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	const usedSlots, keysPerSlot = 1500, 100
	ks := newTest(t, Options{})
	var parts []*Part
	for s := range slots.Slot(usedSlots) {
		p := ks.Part(0, s)
		for i := range keysPerSlot {
			key := fmt.Append(nil, i)
			_, err := p.Put(ks.Hash(key), key, TypeString, EncRaw, nil, math.MaxInt64/2, true, 0)
			require.NoError(t, err)
		}
		parts = append(parts, p)
	}
	var kept []*Part
	for i, p := range parts {
		if i%17 == 0 {
			kept = append(kept, p)
			continue
		}
		for i := range keysPerSlot {
			key := fmt.Append(nil, i)
			p.Remove(ks.Hash(key), key)
		}
	}
	address := func(p *Part) any { return p.arena.At(p.bounds(ttlDeadlines).ref) }
	before := map[*Part]any{}
	for _, p := range kept {
		require.NotZero(t, p.boundsBytes())
		before[p] = address(p)
	}
	ks.Evacuate()
	moved := 0
	for _, p := range kept {
		if address(p) != before[p] {
			moved++
		}
	}
	require.Greater(t, moved, len(kept)/4)
}
