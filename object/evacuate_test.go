package object

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestEvacuationContinuesInNestedTrees(t *testing.T) {
	testrun.Tier2(t)
	for _, work := range []int{1, 50} {
		sp := newSpace(t)
		v, drop := newNestedValue(sp), newNestedValue(sp)
		for i := range 8000 {
			drop.add(t, i)
			if i%3 == 0 {
				v.add(t, i+i/3)
			}
		}
		want := v.dump()
		Detach(sp, TypeRegistered, EncTrees, drop.value).Free(maxInt)
		require.Positive(t, sp.Arena.BeginEvacuation(1))
		var at Evacuation
		total := 0
		for moved, done := 0, false; !done; total += moved {
			moved, done = at.Step(sp, TypeRegistered, EncTrees, v.value, work)
			require.LessOrEqual(t, moved, work/moveCost+maxHeight)
		}
		require.Greater(t, total, 200)
		require.Zero(t, Evacuate(sp, TypeRegistered, EncTrees, v.value, maxInt), "the steps missed blocks")
		sp.Arena.EndEvacuation()
		require.Equal(t, want, v.dump())
		v.requireOnlyOwner(t)
	}
}

// A key may get a value of another type between two steps.
func TestEvacuationContinuesInAnotherValue(t *testing.T) {
	sp := newSpace(t)
	zset, nested := bigZSetTrees(t, sp, 5000), newNestedValue(sp)
	drop := newNestedValue(sp)
	for i := range 2000 {
		nested.add(t, i)
		drop.add(t, i)
	}
	Detach(sp, TypeRegistered, EncTrees, drop.value).Free(maxInt)
	members, elements := cells(sp, zsetTrees[0], zset), nested.dump()
	require.Positive(t, sp.Arena.BeginEvacuation(1))
	var at Evacuation
	for work := range 300 {
		at.Step(sp, TypeZSet, EncSkiplist, zset, work)
		at.Step(sp, TypeRegistered, EncTrees, nested.value, work)
	}
	sp.Arena.EndEvacuation()
	require.Equal(t, members, cells(sp, zsetTrees[0], zset))
	require.Equal(t, elements, nested.dump())
}
