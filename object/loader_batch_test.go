package object

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// paddedNames returns n names, whose minimum lengths are the given ones in turn, as a list and as a set.
func paddedNames(n int, lengths ...int) (list [][]byte, set map[string]bool) {
	set = map[string]bool{}
	for i := range n {
		list = append(list, fmt.Appendf(nil, "m%-*d", lengths[i%len(lengths)]-1, i))
		set[string(list[i])] = true
	}
	return list, set
}

func TestAddingAllAtOnce(t *testing.T) {
	for name, size := range map[string]struct {
		n       int
		lengths []int
	}{
		"few": {loadFrom, []int{2, 41}}, "leaves": {300, []int{2, 41, 200}}, "blobs": {40, []int{2, 250, 513, 3000}},
		"batch cells": {batchCells + 3, []int{2}}, "batch bytes": {batchBytes/500 + 3, []int{500}},
	} {
		t.Run(name, func(t *testing.T) {
			if size.n > 1000 {
				testrun.Tier2(t)
			}
			list, names := paddedNames(size.n, size.lengths...)
			for _, typ := range namedTypes {
				// A set or sorted set becomes big by itself if a member is too long to be packed.
				big := typ == TypeHash || len(size.lengths) == 1
				for _, twice := range [][]byte{nil, list[0], list[size.n-1]} {
					host := emptyHost(newSpace(t), typ, big)
					c, want := openCollection(typ, host), names
					if twice == nil {
						require.True(t, c.addAll(list))
					} else {
						require.False(t, c.addAll(append(slices.Clip(list), twice)))
					}
					if twice != nil && typ != TypeSet { // only Set.AddAll goes on to add them one by one
						want = nil
					}
					c.check(t, want)
					requireNoLeak(t, typ, &host.buffer)
				}
			}
		})
	}
}

// Memory ends at every stage of loading: among the blobs, the leaves, the branches and the second tree.
func TestAddingAllAtOnceWithoutMemory(t *testing.T) {
	for _, lengths := range [][]int{{2, 100}, {2, 100, 100, 600}} {
		list, names := paddedNames(120, lengths...)
		for _, typ := range namedTypes {
			for room, done := 0, false; !done; room++ {
				sp, pool := smallSpace(t)
				leavePages(pool, room)
				host, want := emptyHost(sp, typ, true), map[string]bool{}
				c := openCollection(typ, host)
				if done = c.addAll(list); done {
					require.NotZero(t, room)
					want = names
				} else if typ == TypeSet {
					s := OpenSet(host)
					_, want = paddedNames(s.Len(), lengths...) // the first ones
				}
				c.check(t, want)
				requireNoLeak(t, typ, &host.buffer)
			}
		}
	}
}

func TestSetBuilderAddEach(t *testing.T) {
	addEach := func(sp *Space, list [][]byte) (held int, err error) {
		b := NewSetBuilder(sp, SetLimits{Listpack: 16, Value: 40}, EncIntset, nil)
		err = b.AddEach(slices.Values(list))
		want := map[string]bool{}
		for _, m := range list[:b.Len()] {
			want[string(m)] = true
		}
		checkSet(t, b.Set(), &setTwin{want, b.host.enc})
		requireNoLeak(t, TypeSet, &b.host)
		return b.Len(), err
	}
	for _, n := range []int{0, 16, 17, 18, batchCells + 3} {
		list, _ := paddedNames(n, 2)
		held, err := addEach(newSpace(t), list)
		require.NoError(t, err)
		require.Equal(t, n, held)
	}
	list, _ := paddedNames(100, 2, 100, 600)
	_, err := addEach(newSpace(t), append(list, list[2]))
	require.Equal(t, &DuplicateError{list[2]}, err)
	for room := 0; err != nil; room++ {
		sp, pool := smallSpace(t)
		leavePages(pool, room)
		var held int
		held, err = addEach(sp, list)
		require.True(t, err == ErrOOM || err == nil && held == len(list), err)
	}
}

// Fields with and without TTLs, from the batch and after it, expire in the order of their times.
func TestLoaderWithFieldTTLs(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, batched := range []int{0, 200, 400} {
		l, twin := NewLoader(newSpace(t), TypeHash), map[string]hashField{}
		for i := range 400 {
			if i == batched {
				require.NoError(t, l.build())
			}
			name, f := fmt.Sprint(i), hashField{fmt.Sprintf("%*d", r.IntN(600), i), r.Int64N(4) << 40}
			require.NoError(t, l.addExpiringField([]byte(name), []byte(f.value), f.expireAt))
			twin[name] = f
		}
		require.NoError(t, l.build())
		h := OpenHash(&l.host)
		for due := int64(1 << 40); due < 4<<40; due += 1 << 40 {
			checkHash(t, &h, twin)
			checkExpiries(t, &h, twin)
			_, err := h.RemoveExpired(due+1, maxInt, func(name []byte) {
				require.Equal(t, due, twin[string(name)].expireAt)
				delete(twin, string(name))
			})
			require.NoError(t, err)
		}
		require.Zero(t, h.FirstExpire())
		requireNoLeak(t, TypeHash, &l.host)
	}
}
