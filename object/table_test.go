package object

import (
	"bytes"
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/testing/testrun"

	"github.com/stretchr/testify/require"
)

var tableNumber = Register([]*Shape{TableShape})

// tableValue has one table, whose records begin and end with the same number.
type tableValue struct {
	nestedValue
	size int
}

func newTableValue(sp *Space, size int) tableValue {
	return tableValue{nestedValue{sp, append([]byte{tableNumber}, make([]byte, RootSize)...)}, size}
}

func (v tableValue) open() Table { return OpenTable(v.sp, v.value[1:], v.size) }

func (v tableValue) ends(p unsafe.Pointer) (first, last *uint32) {
	return (*uint32)(p), (*uint32)(unsafe.Add(p, v.size-4))
}

func (v tableValue) put(p unsafe.Pointer, n uint32) {
	first, last := v.ends(p)
	*first, *last = n, n
}

func (v tableValue) require(t *testing.T, want []uint32) {
	t.Helper()
	table := v.open()
	require.Equal(t, len(want), table.Len())
	for i, n := range want {
		if first, last := v.ends(table.At(uint32(i))); *first != n || *last != n {
			t.Fatalf("record %d is %d and %d, not %d", i, *first, *last, n)
		}
	}
}

func TestTableAgainstASlice(t *testing.T) {
	testrun.Tier2(t)
	// The second and third have two levels of directories.
	for size, most := range map[int]int{4: 5000, 256: 17000, 66000: 530} {
		v, random := newTableValue(newSpace(t), size), rand.New(rand.NewPCG(1, 2))
		table := v.open()
		var want []uint32
		step := func(appendPercent int) {
			switch n := random.Uint32(); {
			case len(want) == 0 || random.IntN(100) < appendPercent:
				p, err := table.Append()
				require.NoError(t, err)
				require.Zero(t, *(*uint32)(p))
				v.put(p, n)
				want = append(want, n)
			default:
				i := random.IntN(len(want))
				p, err := table.Own(uint32(i))
				require.NoError(t, err)
				v.put(p, n)
				want[i] = n
				_, err = table.Own(uint32(len(want) - 1))
				require.NoError(t, err)
				table.Pop()
				want = want[:len(want)-1]
			}
		}
		for _, target := range []int{most / 2, most, most - 1, most / 3, 0} {
			v.sp.Freeze()
			frozen, before := v, slices.Clone(want)
			frozen.value = bytes.Clone(v.value)
			for len(want) < target {
				step(85)
			}
			for len(want) > target {
				step(15)
			}
			frozen.require(t, before)
			v.sp.Thaw()
			v.require(t, want)
			v.requireOnlyOwner(t)

			copied := newTableValue(newSpace(t), size)
			var err error
			copied.value, err = Copy(copied.sp, v.sp, TypeRegistered, EncTrees, v.value)
			require.NoError(t, err)
			copied.require(t, want)
			copied.requireOnlyOwner(t)
			remains := Detach(copied.sp, TypeRegistered, EncTrees, copied.value)
			for !remains.Free(7) {
			}
			require.Zero(t, remains.Left())
			require.Zero(t, copied.sp.Arena.Stats().Entries)
		}
		require.Zero(t, v.sp.Arena.Stats().Entries)
	}
}

func TestTableWithoutMemory(t *testing.T) {
	pool := arena.NewPool(arena.PoolOptions{Limit: 2 << 20})
	defer pool.Close()
	v := newTableValue(NewSpace(arena.New(pool), maphash.MakeSeed()), 136)
	table := v.open()
	var want []uint32
	for {
		p, err := table.Append()
		if err != nil {
			require.ErrorIs(t, err, ErrOOM)
			break
		}
		want = append(want, uint32(len(want)))
		v.put(p, want[len(want)-1])
	}
	_, err := Copy(v.sp, v.sp, TypeRegistered, EncTrees, v.value)
	require.ErrorIs(t, err, ErrOOM)
	v.require(t, want)
	v.requireOnlyOwner(t)
}

func TestTableIsEvacuated(t *testing.T) {
	sp := newSpace(t)
	v, drop := newTableValue(sp, 256), newTableValue(sp, 256)
	var want []uint32
	for i := range uint32(12000) {
		into := drop
		if i%4 == 0 {
			into, want = v, append(want, i)
		}
		table := into.open()
		p, err := table.Append()
		require.NoError(t, err)
		into.put(p, i)
	}
	require.True(t, Detach(sp, TypeRegistered, EncTrees, drop.value).Free(maxInt))
	require.Positive(t, sp.Arena.BeginEvacuation(1))
	require.Positive(t, Evacuate(sp, TypeRegistered, EncTrees, v.value, 1000))
	sp.Arena.EndEvacuation()
	v.require(t, want)
	v.requireOnlyOwner(t)
}
