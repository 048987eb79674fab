package keyspace

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

type waiting struct{}

func (waiting) Over() bool          { return false }
func (waiting) AwaitsRemoval() bool { return false }

// stageSome stages 4000 keys in 4 databases, on two goroutines.
func (ks *Keyspace) stageSome(t *testing.T) (*Staged, [4]twin) {
	st := ks.Stage()
	want := [4]twin{{}, {}, {}, {}}
	var wg sync.WaitGroup
	for g := range 2 {
		wg.Go(func() {
			for i := range 4000 {
				key := fmt.Sprint("new", i)
				s := slots.Of([]byte(key))
				if i < 4 {
					s = 7 // where the watchers are
				}
				if int(s)%shards%2 != g {
					continue
				}
				p := st.Part(i%4, s)
				at := int64(i % 3 * 1000)
				_, err := p.Put(ks.Hash([]byte(key)), []byte(key), TypeString, EncRaw, []byte(key), at, at > 0, 7)
				require.NoError(t, err)
			}
		})
	}
	wg.Wait()
	for i := range 4000 {
		key, at := fmt.Sprint("new", i), int64(i%3*1000)
		want[i%4][key] = twinEntry{key, TypeString, EncRaw, at, at > 0, 7}
	}
	return st, want
}

func TestInstall(t *testing.T) {
	ks := newTest(t, Options{})
	ks.KeepSum()
	empty := ks.UsedMemory()
	for i := range 1000 {
		ks.set(t, i%2, fmt.Sprint("old", i), 0)
	}
	old, fresh, both, none, other := ks.watchKey(0, "old0", false), ks.watchKey(0, "new0", false), ks.watchKey(1, "old1", false), ks.watchKey(0, "nowhere", false), ks.watchKey(3, "new3", false)
	key := []byte("waited")
	ks.Block(5, slots.Of(key), key, waiting{})
	st, want := ks.stageSome(t)
	require.Equal(t, 4000, st.Keys())
	require.Positive(t, st.Used())
	require.Equal(t, 500, ks.DBSize(0))
	require.Equal(t, ks.Memory().Used(), ks.UsedMemory())
	ks.Gate(func() { ks.Install(st) })
	require.Equal(t, ks.Memory().Used(), ks.UsedMemory())
	for db, w := range want {
		require.Equal(t, len(w), ks.DBSize(db))
		seen := 0
		ks.EachSlot(db, NoLock, func(_ slots.Slot, p *Part) bool {
			p.Each(func(e Entry) bool {
				seen++
				checkEntry(t, string(e.Key()), w[string(e.Key())], e)
				return true
			})
			checkTable(t, p)
			return true
		})
		require.Equal(t, len(w), seen)
	}
	require.Equal(t, []bool{true, true, true, true}, []bool{old.Dirty(), fresh.Dirty(), both.Dirty(), other.Dirty()})
	require.False(t, none.Dirty())
	found := 0
	ks.EachWaited(5, func(s slots.Slot, _ uint64, k string) { found++; require.Equal(t, "waited", k) })
	require.Equal(t, 1, found)
	require.Equal(t, int64(1), ks.WaitedKeys())
	ks.Unblock(5, slots.Of(key), key, waiting{})
	require.Zero(t, ks.WaitedKeys())
	// The watchers go on with the new data.
	again := ks.watchKey(0, "new0", false)
	ks.Part(0, 7).Changed(hashString("new0"), []byte("new0"))
	require.True(t, again.Dirty())
	// Expiry knows the new keys.
	require.Equal(t, ks.Expires(0)+ks.Expires(1)+ks.Expires(2)+ks.Expires(3), ks.ExpireNow(10_000))
	st.Discard() // it does nothing
	v := ks.NewEvictor(rand.New(rand.NewPCG(1, 1)), func(int, slots.Slot, *Part, uint64, []byte) {})
	rules := &EvictRules{Policy: AllKeysLRU, Samples: 5}
	for n := ks.DBSize(0) + ks.DBSize(1) + ks.DBSize(2) + ks.DBSize(3); n > 0; {
		if v.Evict(rules, 0, true) == EvictedOne {
			n--
		}
	}
	require.Zero(t, ks.DBSize(0)+ks.DBSize(1)+ks.DBSize(2)+ks.DBSize(3))
	ks.FlushAll(false)
	ks.Collect()
	require.Equal(t, empty, ks.UsedMemory())
}

func TestDiscardStaged(t *testing.T) {
	ks := newTest(t, Options{})
	ks.set(t, 0, "served", 0)
	before := ks.Memory()
	st := ks.Stage()
	for i := range 1000 {
		key := fmt.Append(nil, i)
		_, err := st.Part(2, slots.Of(key)).Put(ks.Hash(key), key, TypeString, EncRaw, key, 0, false, 0)
		require.NoError(t, err)
	}
	ks.KeepSum() // it counts what is staged as well
	require.Equal(t, ks.Memory().Used(), ks.UsedMemory())
	require.Greater(t, ks.Memory().Used(), before.Used())
	st.Discard()
	st.Discard()
	ks.Collect()
	after := ks.Memory()
	before.SpareBytes, after.SpareBytes, before.ReservedBytes, after.ReservedBytes = 0, 0, 0, 0
	require.Equal(t, before, after)
	require.Equal(t, ks.Memory().Used(), ks.UsedMemory())
	require.Zero(t, st.Keys())
}
