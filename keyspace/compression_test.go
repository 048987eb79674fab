package keyspace

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/arena"
	"clusternode/internal/storage/compression"
	"clusternode/internal/testing/records"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// compressionHost is a node with a fixed mode.
type compressionHost struct {
	ks     *Keyspace
	mode   compression.Mode
	limit  int64
	evicts bool
}

func (h *compressionHost) Mode() compression.Mode { return h.mode }
func (h *compressionHost) Evicts() bool           { return h.evicts }
func (h *compressionHost) MayEvict() bool         { return h.evicts }
func (h *compressionHost) UsesLFU(int) bool       { return false }

func (h *compressionHost) Room() (free, limit int64) { return h.limit - h.ks.UsedMemory(), h.limit }

func newCompressing(t testing.TB, o Options) (*Keyspace, *compressionHost) {
	ks := newTest(t, o)
	h := &compressionHost{ks: ks, mode: compression.Compress}
	ks.Compression().Attach(h)
	ks.Compression().Refresh()
	return ks, h
}

// shrinkAll calls Shrink until it has nothing left to do, and returns its last result.
func shrinkAll(ks *Keyspace) EvictResult {
	for {
		result, training := ks.Compression().Shrink()
		if training != nil {
			<-training
		} else if result != EvictedOne {
			return result
		}
	}
}

// putRecords stores records as a command would, with the given time of access.
func putRecords(t testing.TB, ks *Keyspace, db, from, to int, accessed time.Time) {
	for i := from; i < to; i++ {
		key := fmt.Appendf(nil, "key%d", i)
		p, hash := ks.Part(db, ks.Pinning().Of(db, key)), ks.Hash(key)
		_, err := p.Put(hash, key, TypeString, EncRaw, []byte(records.JSON(i)), 0, false, uint32(accessed.Unix()))
		require.NoError(t, err)
		if ks.Compression().Noting() {
			p.NoteWrite(hash, key)
		}
	}
}

// runPass lets housekeeping make one pass.
func runPass(ks *Keyspace) {
	c, x := ks.Compression(), ks.NewExecutor("test")
	defer x.Close()
	c.pass.wanted.Store(true)
	for before := c.pass.completed.Load(); c.pass.completed.Load() == before; {
		c.run(x, time.Second)
	}
}

// TestCompressedEntriesMatchTwin mixes all operations on entries with compression and snapshots.
func TestCompressedEntriesMatchTwin(t *testing.T) {
	ks, _ := newCompressing(t, Options{})
	c, p, r := ks.Compression(), ks.Part(0, 0), rand.New(rand.NewPCG(1, 2))
	c.SetAlways(true)
	want := twin{}
	var reader Reader
	var snapshot *Snapshot
	var frozen twin
	for step := range testrun.Count(3000, 300_000) {
		name := strings.Repeat("k", []int{1, 254, 255, 300}[r.IntN(4)]) + fmt.Sprint(r.IntN(3))
		key, hash := []byte(name), hashString(name)
		w, exists := want[name]
		e, at := p.view(hash).find(p.arena, hash, key)
		switch op := r.IntN(12); {
		case !exists || op == 0:
			value := strings.Repeat(records.JSON(step), 40)[:[]int{2, 70, 600, 20_000}[r.IntN(4)]]
			if r.IntN(4) == 0 { // a block that is large even if compressed
				noise := make([]byte, 17_000)
				_, _ = rand.NewChaCha8([32]byte{byte(step)}).Read(noise)
				value = string(noise)
			}
			w = twinEntry{value: value, t: TypeString, enc: EncRaw, lru: uint32(step)}
			_, err := p.Put(hash, key, w.t, w.enc, []byte(value), 0, false, w.lru)
			require.NoError(t, err)
		case op <= 4:
			require.True(t, p.compress(e, at, true))
		case op == 5:
			w.at, w.expire = int64(step)+1<<50, true
			_, err := p.SetExpire(hash, key, w.at)
			require.NoError(t, err)
		case op == 6:
			require.Equal(t, w.expire, p.Persist(hash, key))
			w.at, w.expire = 0, false
		case op == 7: // a change through the copy that a read has returned
			p.Own(hash, key, reader.Plain(e)).Value()[0]++
			w.value = string([]byte{w.value[0] + 1}) + w.value[1:]
		case op == 8:
			_, err := p.Grow(hash, key, TypeString, EncRaw, 0, len(w.value)+3)
			require.NoError(t, err)
			w.value += "\x00\x00\x00"
		case op == 9:
			cell, _ := p.Open(hash, key)
			cell.Value()[1]++
			w.value = w.value[:1] + string([]byte{w.value[1] + 1}) + w.value[2:]
		case op == 10 && e.Compressed():
			checkEntry(t, name, w, reader.Read(p, hash, e, e.LRU()))
		default:
			require.True(t, p.Remove(hash, key))
			delete(want, name)
			continue
		}
		want[name] = w
		checkEntry(t, name, w, p.Find(hash, key))
		require.Equal(t, len(w.value), p.Find(hash, key).Len())
		reader.Reset()

		if step%100 != 0 {
			continue
		}
		if snapshot != nil {
			got := twin{}
			require.NoError(t, snapshot.Each(func(r *Record) error {
				require.NotContains(t, got, string(r.Key))
				got[string(r.Key)] = twinEntry{string(r.Value), r.Type, r.Enc, r.ExpireAt, r.HasExpire, r.LRU}
				return nil
			}))
			require.True(t, maps.Equal(frozen, got), "the snapshot differs at step %d", step)
			snapshot.Close()
			<-snapshot.Done()
		}
		var sum CompressionStats
		p.Each(func(e Entry) bool {
			if e.Compressed() {
				sum.Keys++
				sum.Bytes += int64(arena.BlockSize(e.blockLen()))
				sum.PlainBytes += int64(arena.BlockSize(entrySize(len(e.Key()), e.Len(), e.HasExpire())))
			}
			return true
		})
		stats := c.Stats()
		require.Equal(t, sum, CompressionStats{Keys: stats.Keys, Bytes: stats.Bytes, PlainBytes: stats.PlainBytes})
		ks.Gate(func() {
			var err error
			snapshot, err = ks.Snapshot(SnapshotOptions{})
			require.NoError(t, err)
		})
		frozen = maps.Clone(want)
	}
	snapshot.Close()
}

func TestPassCompressesOnlyIdleValues(t *testing.T) {
	ks, host := newCompressing(t, Options{})
	line := strings.Repeat("a line of text ", 20)
	put := func(key string, accessed time.Time) {
		_, err := ks.Part(0, 0).Put(hashString(key), []byte(key), TypeString, EncRaw, []byte(line), 0, false,
			uint32(accessed.Unix()))
		require.NoError(t, err)
	}
	find := func(key string) Entry { return ks.Part(0, 0).findString(hashString(key), key) }
	put("idle", time.Now().Add(-time.Hour))
	put("busy", time.Now())
	accessed := find("idle").LRU()
	var watcher Watcher
	ks.Watch(0, 0, hashString("idle"), []byte("idle"), &watcher)
	runPass(ks)
	require.True(t, find("idle").Compressed())
	require.False(t, find("busy").Compressed())
	require.Equal(t, accessed, find("idle").LRU())
	require.False(t, watcher.Dirty())

	host.mode, host.limit = compression.Expand, ks.UsedMemory()
	runPass(ks)
	require.True(t, find("idle").Compressed(), "there is no room")
	host.limit *= 2
	runPass(ks)
	require.False(t, find("idle").Compressed())
	require.Equal(t, line, string(find("idle").Value()))
}

func TestShrinkReturnsToLockedSlots(t *testing.T) {
	ks, _ := newCompressing(t, Options{})
	ks.Compression().SetAlways(true)
	putRecords(t, ks, 0, 0, 20, time.Now())
	locked := slots.Of([]byte("key7"))
	require.True(t, ks.TryLock(locked))
	require.Equal(t, EvictedLater, shrinkAll(ks))
	require.Equal(t, int64(19), ks.Compression().Stats().Keys)
	ks.Unlock(locked)
	require.Equal(t, EvictedNone, shrinkAll(ks))
	require.Equal(t, int64(20), ks.Compression().Stats().Keys)
}

func TestFullCacheKeepsLatestWritesPlain(t *testing.T) {
	ks, host := newCompressing(t, Options{})
	host.limit, host.evicts = recentShare*40*records.Size, true
	require.Equal(t, EvictedNone, shrinkAll(ks))
	value := []byte(strings.Repeat("x", records.Size))
	p := ks.Part(0, 0)
	for i := range 100 {
		for _, key := range [][]byte{fmt.Appendf(nil, "key%d", i), []byte("hot")} {
			_, err := p.Put(ks.Hash(key), key, TypeString, EncRaw, value, 0, false, 0)
			require.NoError(t, err)
			p.NoteWrite(ks.Hash(key), key)
		}
		require.Equal(t, EvictedNone, shrinkAll(ks))
		require.LessOrEqual(t, p.Len()-int(ks.Compression().Stats().Keys), 40)
	}
	require.Less(t, ks.Compression().Stats().Keys, int64(p.Len()))
	host.evicts = false
	shrinkAll(ks)
	require.GreaterOrEqual(t, ks.Compression().Stats().Keys, int64(100))
}

func TestHotValueIsNotCompressedAfterEachWrite(t *testing.T) {
	ks, host := newCompressing(t, Options{})
	host.limit, host.evicts = 1<<20, true
	shrinkAll(ks)
	p, key := ks.Part(0, 0), []byte("bitmap")
	for range 200 {
		_, err := p.Grow(ks.Hash(key), key, TypeString, EncRaw, 0, 20_000)
		require.NoError(t, err)
		p.NoteWrite(ks.Hash(key), key)
		shrinkAll(ks)
	}
	require.Less(t, ks.HouseStats().Decompressions, int64(50))
}

func TestLargeDatabaseGetsDictionaryAfterManySmallOnes(t *testing.T) {
	testrun.Tier2(t)
	ks, _ := newCompressing(t, Options{})
	st := ks.Stage()
	for db := range 13 {
		for i := range map[bool]int{false: 190, true: 10_000}[db == 12] {
			key := fmt.Appendf(nil, "key%d", i)
			p, hash := st.Part(db, slots.Of(key)), ks.Hash(key)
			e, err := p.Put(hash, key, TypeString, EncRaw, []byte(records.JSON(i)), 0, false, 0)
			require.NoError(t, err)
			p.CompressLoaded(hash, e)
		}
	}
	ks.Gate(func() { ks.Install(st) })
	require.Positive(t, ks.Compression().Stats().Dictionaries)
}

func TestDictionariesEndWithTheirValues(t *testing.T) {
	testrun.Tier2(t)
	ks, _ := newCompressing(t, Options{})
	c, dbs := ks.Compression(), []int{0, pinnedTenant.DB(0), shardedTenant.DB(0)}
	for _, db := range dbs {
		putRecords(t, ks, db, 0, 3000, time.Now())
	}
	pinned, sharded := ks.TenantMemory(pinnedTenant), ks.TenantMemory(shardedTenant)
	shrinkAll(ks)
	stats := c.Stats()
	require.Equal(t, int64(9000), stats.Keys)
	require.Less(t, stats.Bytes, stats.PlainBytes/3)
	require.Equal(t, int64(3), stats.Dictionaries, "tenants share none")
	require.Equal(t, ks.Memory().Used(), ks.UsedMemory())

	// A tenant's limit counts the plain size.
	require.Equal(t, pinned, ks.TenantMemory(pinnedTenant))
	require.Equal(t, sharded, ks.TenantMemory(shardedTenant))
	require.True(t, ks.TenantExceeds(pinnedTenant, pinned-1))
	require.Greater(t, ks.TenantSaving(pinnedTenant), pinned/2)

	// An open snapshot needs the dictionaries of deleted values.
	var snapshot *Snapshot
	ks.Gate(func() {
		var err error
		snapshot, err = ks.Snapshot(SnapshotOptions{})
		require.NoError(t, err)
		for _, db := range dbs[:2] {
			ks.FlushDB(db, false)
		}
	})
	require.Zero(t, ks.TenantMemory(pinnedTenant), "a flush makes room at once")
	runPass(ks)
	seen := 0
	require.NoError(t, snapshot.Each(func(r *Record) error {
		var number int
		_, err := fmt.Sscanf(string(r.Key), "key%d", &number)
		require.Equal(t, records.JSON(number), string(r.Value))
		seen++
		return err
	}))
	require.Equal(t, 9000, seen)
	snapshot.Close()
	<-snapshot.Done()
	runPass(ks)
	require.Equal(t, int64(1), c.Stats().Dictionaries)
	require.Equal(t, int64(3000), c.Stats().Keys)
	require.Zero(t, ks.TenantMemory(pinnedTenant))
}

func TestChangeWithoutMemoryForThePlainValue(t *testing.T) {
	ks, _ := newCompressing(t, Options{Limit: 1 << 20})
	p, key, value := ks.Part(0, 0), []byte("k"), strings.Repeat("v", 600<<10)
	_, err := p.Put(ks.Hash(key), key, TypeString, EncRaw, []byte(value), 0, false, 0)
	require.NoError(t, err)
	shrinkAll(ks)
	_, err = p.Put(ks.Hash(nil), nil, TypeString, EncRaw, []byte(value), 0, false, 0)
	require.NoError(t, err)

	_, err = p.Grow(ks.Hash(key), key, TypeString, EncRaw, 0, len(value)+1)
	require.ErrorIs(t, err, ErrOOM)
	cell, _ := p.Open(ks.Hash(key), key)
	require.True(t, cell.Entry().Compressed())
	require.True(t, value == string(p.Find(ks.Hash(key), key).Value()))
}
