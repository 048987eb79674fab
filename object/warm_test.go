package object

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// What is fetched ahead must be what a lookup reads.
func TestWarmPathsLeadToTheCells(t *testing.T) {
	testrun.Tier2(t)
	sp := newSpace(t)
	b := NewHashBuilder(sp, nil, true)
	h := b.Hash
	member := func(i int) []byte { return fmt.Appendf(nil, "member:%d", i) }
	const members = 50_000
	hashes := map[uint32]int{}
	for i := range members {
		hashes[sp.Hash(member(i))]++
		_, err := h.Set(member(i), []byte("value"), 0, HashLimits{})
		require.NoError(t, err)
	}
	tr := h.tree()
	require.Greater(t, tr.bytes(), warmFrom)
	require.Greater(t, tr.r.height, uint16(1))
	for from := 0; from < members; from += warmMax {
		var paths [warmMax]warmPath
		for i := range paths {
			paths[i] = startPath(sp, tr.r, member(from+i))
		}
		descend(paths[:])
		for i, w := range paths {
			if hashes[uint32(w.h)] > 1 {
				continue // the path leads to the first of them
			}
			at, found := tr.find(key{hi: w.h}, member(from+i))
			require.True(t, found)
			require.Equal(t, at.l.p, w.node)
			require.Equal(t, at.i, at.l.belowHash(uint32(w.h), w.at))
		}
	}
}

func TestWarmElementsOfAnything(t *testing.T) {
	sp := newSpace(t)
	elements := [][]byte{nil, []byte("a"), []byte("b"), make([]byte, 5000)}
	for _, small := range [][]byte{nil, make([]byte, HashTreeSize)} {
		WarmElements(sp, EncHashtable, append(small, make([]byte, HashTreeSize)...), elements)
		WarmElements(sp, EncListpack, small, elements)
	}
	b := NewHashBuilder(sp, nil, true)
	h := b.Hash
	for i := range 8 { // one leaf, with blobs
		_, err := h.Set([]byte{byte(i)}, make([]byte, warmFrom/4), 0, HashLimits{})
		require.NoError(t, err)
	}
	WarmElements(sp, EncHashtable, h.v, elements)
}
