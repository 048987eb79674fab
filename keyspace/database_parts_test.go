package keyspace

import (
	"runtime"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func liveHeap() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func TestDatabasesWithFewKeysAreCheap(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	const databases = 1000
	for keys, most := range map[int]int64{1: 6 << 10, 10: 20 << 10, 100: 128 << 10} {
		ks := newTest(t, Options{Databases: databases + 1})
		ks.KeepSum()
		ks.putBytes(t, 1, "first", nil) // the pool opens its first chunk
		heap, empty := liveHeap(), ks.UsedMemory()
		for db := 1; db <= databases; db++ {
			for i := range keys {
				ks.putBytes(t, db, "key:"+strconv.Itoa(i), []byte("value"))
			}
		}
		m := ks.Memory()
		actual, counted := (liveHeap()-heap+m.HeldBytes)/databases, (m.Used()+m.PartitionBytes-empty)/databases
		t.Logf("%d keys: %d bytes per database, of which %d are counted", keys, actual, counted)
		require.Less(t, actual, most)
		require.Less(t, counted, most)
		require.Equal(t, m.Used(), ks.UsedMemory())
		ks.requireEmpty(t)
		require.Equal(t, fixedBytes, ks.UsedMemory()+ks.Memory().PartitionBytes)
	}
}

func TestSparsePartitionsAreCreatedOnce(t *testing.T) {
	ks := newTest(t, Options{})
	var seen [4][slots.Count]*Part
	var wg sync.WaitGroup
	for i := range seen {
		wg.Go(func() {
			for s := range slots.Slot(slots.Count) {
				seen[i][s] = ks.Part(1, s)
			}
		})
	}
	wg.Wait()
	for s, p := range seen[0] {
		require.Equal(t, slots.Slot(s), p.Slot())
		require.Same(t, ks.dbs.get(1).shard(p.slot).space.Arena, p.arena)
	}
	require.True(t, seen[0] == seen[1] && seen[0] == seen[2] && seen[0] == seen[3])
	require.Equal(t, sparseBytes+shards*shardBytes+slots.Count/groupParts*groupBytes, ks.MemoryOf(1).FixedBytes)
}

func TestLookingAtASparseDatabaseCreatesNothing(t *testing.T) {
	ks := newTest(t, Options{})
	ks.putBytes(t, 1, "key", nil)
	before, keys := ks.Memory(), 0
	for s := range slots.Slot(slots.Count) {
		ks.WarmSlot(1, s)
		keys += ks.SlotSize(s) + ks.CountShownIn(1, s)
	}
	require.Equal(t, 2, keys)
	ks.mustSnapshot(t, SnapshotOptions{}).Close()
	ks.Evacuate()
	require.Equal(t, before.FixedBytes, ks.Memory().FixedBytes)
}

func TestFlushFreesASparseDatabase(t *testing.T) {
	ks := newTest(t, Options{})
	ks.putBytes(t, 1, "key", nil)
	ks.writer(2, "missing", func(*Part, uint64, []byte) {})
	ks.requireEmpty(t)
	require.Equal(t, fixedBytes, ks.UsedMemory()+ks.Memory().PartitionBytes)
}
