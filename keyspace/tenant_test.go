package keyspace

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

var pinnedTenant, shardedTenant = slots.PinnedTenant(77, 3), slots.ShardedTenant(77) // they share a bucket

// fillDB stores keys with values of 100 bytes.
func fillDB(t testing.TB, ks *Keyspace, db, keys int, expireAt int64) {
	for i := range keys {
		key := fmt.Appendf(nil, "key%d", i)
		_, err := ks.Part(db, ks.Pinning().Of(db, key)).Put(ks.Hash(key), key, TypeString, EncRaw, make([]byte, 100), expireAt, expireAt != 0, 0)
		require.NoError(t, err)
	}
}

func TestTableOfTenants(t *testing.T) {
	ks := newTest(t, Options{})
	for _, db := range []int{pinnedTenant.DB(15), 2, shardedTenant.DB(1), pinnedTenant.DB(0)} {
		fillDB(t, ks, db, 10, 0)
	}
	require.Equal(t, []int{2, shardedTenant.DB(1), pinnedTenant.DB(0), pinnedTenant.DB(15)}, slices.Collect(ks.AllDBs()))
	require.Equal(t, []int{pinnedTenant.DB(0), pinnedTenant.DB(15)}, slices.Collect(ks.TenantDBs(pinnedTenant)))
	require.Equal(t, ks.Memory().Used(), ks.UsedMemory())
	require.Equal(t, 20, ks.SlotSize(77))
	require.Equal(t, 2, ks.SlotSize(slots.Of([]byte("key1"))))
	require.Equal(t, 10, ks.FlushAll(false))
	require.Equal(t, -1, ks.LastUsedDB())
	require.False(t, ks.Empty())

	var w Watcher
	ks.Watch(pinnedTenant.DB(4), 77, 0, []byte("k"), &w)
	ks.Part(pinnedTenant.DB(5), 77)
	ks.DropUnused(pinnedTenant)
	require.Equal(t, []int{pinnedTenant.DB(0), pinnedTenant.DB(4), pinnedTenant.DB(15)}, slices.Collect(ks.TenantDBs(pinnedTenant)))
	require.Zero(t, ks.UnusedBytes(pinnedTenant))

	ks.FlushDB(shardedTenant.DB(1), false)
	ks.DropUnused(shardedTenant)
	require.Equal(t, []slots.Tenant{pinnedTenant}, slices.Collect(ks.Tenants()))
}

func TestFlushedKeysStopCountingDuringSnapshot(t *testing.T) {
	for _, tenant := range []slots.Tenant{pinnedTenant, shardedTenant} {
		ks := newTest(t, Options{})
		fillDB(t, ks, tenant.DB(0), 10, 0)
		kept := ks.TenantMemory(tenant)
		require.Equal(t, ks.MemoryOf(tenant.DB(0)).Used(), kept)
		fillDB(t, ks, tenant.DB(1), 3000, 0)
		snap, err := ks.Snapshot(SnapshotOptions{})
		require.NoError(t, err)
		require.Equal(t, 3000, ks.FlushDB(tenant.DB(1), true))
		require.Equal(t, kept, ks.TenantMemory(tenant))
		saved := 0
		require.NoError(t, snap.Each(func(*Record) error { saved++; return nil }))
		require.Equal(t, 3010, saved)
		snap.Close()
		<-snap.Done()
		require.Equal(t, kept, ks.TenantMemory(tenant))
		require.Zero(t, ks.PendingFree())
	}
}

func TestEvictorsKeepToTheirTenant(t *testing.T) {
	owners := []slots.Tenant{0, pinnedTenant, shardedTenant}
	for policy := AllKeysLRU; policy <= VolatileTTL; policy++ {
		ks := newTest(t, Options{})
		for _, o := range owners {
			fillDB(t, ks, o.DB(1), 20, 1<<50)
			fillDB(t, ks, o.DB(9), 30, 1<<50)
		}
		for _, o := range owners {
			victims := map[int]int{}
			v := ks.NewTenantEvictor(o, rand.New(rand.NewPCG(1, 2)), func(db int, _ slots.Slot, _ *Part, _ uint64, _ []byte) { victims[db]++ })
			require.True(t, ks.HasVictims(o, policy))
			for v.Evict(&EvictRules{Policy: policy, Samples: 5}, 1000, false) != EvictedNone {
			}
			require.Equal(t, map[int]int{o.DB(1): 20, o.DB(9): 30}, victims, policy)
			require.False(t, ks.HasVictims(o, policy))
			require.Zero(t, ks.TenantMemory(o))
		}
	}
}

func TestManyTenantsAreSmallAndExpire(t *testing.T) {
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	ks := newTest(t, Options{})
	buf, err := ks.pool.NewBuffer(1) // opens the first chunk, which is on the Go heap with the race detector
	require.NoError(t, err)
	ks.pool.FreeBuffer(&buf)
	before := heap()
	for i := range 500 {
		fillDB(t, ks, slots.PinnedTenant(slots.Slot(i*32), 0).DB(0), 5, 1<<50)
		fillDB(t, ks, slots.ShardedTenant(i).DB(0), 5, 1<<50)
	}
	require.Less(t, heap()-before+ks.Memory().HeldBytes, int64(12<<20))

	for db := range ks.AllDBs() {
		fillDB(t, ks, db, 1, unixMillis()+30)
	}
	ks.Start(HousekeepingOptions{Hz: 500})
	poll.Until(t, func() bool { return ks.Memory().Keys == 4000 })
}

func TestSlotBitsFindFewMembers(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for round := range 200 {
		var b slotBits
		want, got := map[int]bool{}, []int(nil)
		for _, s := range append([]int{r.IntN(slots.Count), r.IntN(slots.Count)}, []int{0, 255, 256, slots.Count - 1}[round%5:]...) {
			b.set(slots.Slot(s))
			want[s] = true
		}
		for i := b.next(0); i < slots.Count; i = b.next(i + 1) {
			got = append(got, i)
		}
		require.Equal(t, slices.Sorted(maps.Keys(want)), got)
	}
}

// BenchmarkSnapshotOfTenants measures for how long the start of a snapshot holds the gate with 1,000 tenants.
func BenchmarkSnapshotOfTenants(b *testing.B) {
	ks, err := New(Options{})
	require.NoError(b, err)
	defer ks.Close()
	for i := range 1000 {
		fillDB(b, ks, slots.PinnedTenant(slots.Slot(i*16), 0).DB(0), 5, 0)
	}
	for b.Loop() {
		snap, err := ks.Snapshot(SnapshotOptions{})
		b.StopTimer()
		require.NoError(b, err)
		snap.Close()
		<-snap.Done()
		b.StartTimer()
	}
}
