package keyspace

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/object"
	"clusternode/slots"
)

// owners collects the part of each key before its colon.
type owners struct{ names []string }

func (o *owners) Reset() { o.names = nil }

func (o *owners) Key(key []byte, _ int64) {
	name, _, _ := strings.Cut(string(key), ":")
	if o.names = append(o.names, name); len(o.names)%100 == 0 {
		runtime.Gosched()
	}
}

// Writers keep renaming keys, so each owner always has exactly one.
func TestCountAndListSeeWholeChanges(t *testing.T) {
	const writers, perWriter = 3, 400
	for name, tc := range map[string]struct {
		db         int
		crossSlots bool
	}{
		"ordinary":       {0, true},
		"sharded tenant": {slots.ShardedTenant(1).DB(0), false},
	} {
		t.Run(name, func(t *testing.T) {
			ks, err := New(Options{Tenants: true})
			require.NoError(t, err)
			defer ks.Close()
			put := func(s slots.Slot, key []byte) {
				_, err := ks.Part(tc.db, s).Put(ks.Hash(key), key, object.TypeString, 0, nil, 0, false, 0)
				assert.NoError(t, err)
			}
			var want []string
			var running sync.WaitGroup
			var stop atomic.Bool
			defer running.Wait()
			defer stop.Store(true)
			for w := range writers {
				keys, at := make([][]byte, perWriter), make([]slots.Slot, perWriter)
				ks.Gate(func() {
					for i := range keys {
						want = append(want, fmt.Sprint(w, "-", i))
						keys[i], at[i] = fmt.Appendf(nil, "%d-%d:", w, i), slots.Slot(max(i-300, 0)*writers+w)
						put(at[i], keys[i])
					}
				})
				running.Go(func() {
					x := ks.NewExecutor("writer")
					defer x.Close()
					for n := 0; !stop.Load(); n++ {
						i := rand.IntN(perWriter)
						key, to := fmt.Appendf(nil, "%d-%d:%d", w, i, n), at[i]
						if tc.crossSlots && i > 300 {
							to = slots.Slot(rand.IntN(slots.Count))
						}
						set := slots.Sorted([]slots.Slot{at[i], to})
						x.Enter()
						x.LockSlots(set)
						ks.Part(tc.db, at[i]).Remove(ks.Hash(keys[i]), keys[i])
						runtime.Gosched()
						put(to, key)
						ks.UnlockMany(set)
						x.Leave()
						keys[i], at[i] = key, to
					}
				})
			}
			slices.Sort(want)
			x := ks.NewExecutor("reader")
			defer x.Close()
			x.Enter()
			defer x.Leave()
			for range testrun.Count(10, 2000) {
				for _, l := range []Locker{nil, x.SlotLocker()} {
					n, ok := ks.Count(l, tc.db)
					require.True(t, ok && n == len(want) || !ok && l == nil, "counted %d", n)
					var got owners
					if ok = ks.List(l, tc.db, &got); ok || l != nil {
						slices.Sort(got.names)
						require.True(t, ok)
						require.Equal(t, want, got.names)
					}
				}
			}
		})
	}
}

// The slot is held as by a long script of the tenant.
func TestCountDoesNotWaitForAnotherTenant(t *testing.T) {
	ks, err := New(Options{Tenants: true})
	require.NoError(t, err)
	defer ks.Close()
	tenant, key := slots.ShardedTenant(1), []byte("k")
	require.True(t, ks.TryLock(7))
	defer ks.Unlock(7)
	for _, db := range []int{0, tenant.DB(0)} {
		_, err = ks.Part(db, 7).Put(ks.Hash(key), key, object.TypeString, 0, nil, 0, false, 0)
		require.NoError(t, err)
	}
	ks.SettleOthers(7, tenant)
	n, ok := ks.Count(nil, 0)
	require.True(t, ok && n == 1)
	_, ok = ks.Count(nil, tenant.DB(0))
	require.False(t, ok)

	end := ks.BeginPartialFlush(tenant)
	_, ok = ks.Count(nil, tenant.DB(1))
	require.False(t, ok)
	end()
	_, ok = ks.Count(nil, tenant.DB(1))
	require.True(t, ok)
}
