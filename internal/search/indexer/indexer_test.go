package indexer

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sys/chans"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/keyspace"
	"clusternode/slots"
)

var alone keyspace.Unit

// The writers ignore the backlog, as the replication link does. Queries must end all the same.
func TestTransactionsArePublishedWhole(t *testing.T) {
	for _, accounts := range []int{4, 1000} {
		f := newFixture(t, 0)
		balances := make([]int, accounts) // guarded by the slots
		var stop atomic.Bool
		var transfers atomic.Int64
		var writers sync.WaitGroup
		for seed := range uint64(2) {
			writers.Go(func() {
				for r := rand.New(rand.NewPCG(seed, 0)); !stop.Load(); {
					a, b := r.IntN(accounts), r.IntN(accounts)
					from, to := fmt.Sprint("k", a), fmt.Sprint("k", b)
					f.locked(func() {
						unit := keyspace.Unit{Writer: r, Began: transfers.Add(1)}
						balances[a]--
						f.put(from, strconv.Itoa(balances[a]), unit)
						balances[b]++
						f.put(to, strconv.Itoa(balances[b]), unit)
					}, from, to)
				}
			})
		}
		for i := 0; i < testrun.Count(8, 300) || transfers.Load() < 5000; i++ {
			if total := sum(f.read(Scope{})); total != 0 {
				t.Errorf("%d accounts add up to %v", accounts, total)
			}
		}
		stop.Store(true)
		writers.Wait()
	}
}

func TestBusySlot(t *testing.T) {
	f := newFixture(t, 0)
	f.write("k1", "1")
	f.read(Scope{})
	f.locked(func() {
		r, err := f.Open(t.Context(), Scope{}, "i")
		require.NoError(t, err)
		defer r.Close()
		_, err = r.Load(expired(), "k1", slotOf("k1"))
		require.ErrorContains(t, err, "a long command or script")
		require.True(t, r.Unchanged())

		f.put("k1", "2", keyspace.Unit{Writer: f})
		require.False(t, r.Unchanged())
		f.write("k2", "3")
		poll.Until(t, func() bool { return len(f.published()) == 2 })
		require.Equal(t, numbers{"k1": 1, "k2": 3}, f.published())
		_, err = f.Open(expired(), Scope{}, "i")
		require.ErrorIs(t, err, context.DeadlineExceeded)

		f.define("i", "PREFIX 1 k SCHEMA n NUMERIC SORTABLE")
		_, err = f.Open(expired(), Scope{}, "i")
		require.ErrorContains(t, err, "being built")
		require.Equal(t, numbers{"k1": 1}, f.contents(r.View()))
	}, "k1")
	require.Equal(t, numbers{"k1": 2, "k2": 3}, f.read(Scope{}))
}

func TestUnitPublishesNothing(t *testing.T) {
	f := newFixture(t, 0)
	f.write("k1", "1")
	f.read(Scope{})
	f.ks.Gate(func() {
		f.put("k1", "bad", alone)
		f.put("k2", "2", alone)
		require.Equal(t, numbers{"k2": 2}, f.read(Scope{InUnit: true}))
		require.Equal(t, numbers{"k1": 1}, f.published())
		f.ks.FlushDB(0, false)
		f.put("k3", "3", alone)
		require.Equal(t, numbers{"k3": 3}, f.read(Scope{InUnit: true}))
	})
	require.Equal(t, numbers{"k3": 3}, f.read(Scope{}))
}

func TestBacklog(t *testing.T) {
	f := newFixture(t, 0)
	fill := func() (backlog keyspace.Backlog) {
		for i := range maxQueued {
			require.Nil(t, backlog)
			backlog = f.put(fmt.Sprint("k", i), "1", alone)
		}
		require.Nil(t, f.put("other", "1", alone))
		require.NotNil(t, backlog)
		require.False(t, chans.IsClosed(backlog))
		return backlog
	}
	var backlog keyspace.Backlog
	f.ks.Gate(func() { backlog = fill() })
	<-backlog
	require.Len(t, f.read(Scope{}), maxQueued)
	f.ks.Gate(func() {
		backlog = fill()
		f.Drop(0, "i")
		<-backlog
		require.False(t, f.ks.Part(0, 0).Observed())
	})
}

func TestHiddenAndClearedSlots(t *testing.T) {
	f := newFixture(t, 0)
	f.write("k{a}1", "1")
	f.write("k{b}1", "2")
	var hidden slots.Set
	hidden.Add(slotOf("a"))
	f.ks.Hide(&hidden)
	require.Equal(t, numbers{"k{b}1": 2}, f.read(Scope{}))
	f.ks.Hide(nil)
	require.Equal(t, numbers{"k{a}1": 1}, f.read(Scope{Slots: &hidden}))
	f.locked(func() {
		f.ks.Part(0, slotOf("a")).Clear()
		f.put("k{a}2", "3", alone)
	}, "a")
	require.Equal(t, numbers{"k{a}2": 3, "k{b}1": 2}, f.read(Scope{}))
}

func TestFailures(t *testing.T) {
	f := newFixture(t, 0)
	f.write("k1", "x")
	require.Empty(t, f.read(Scope{}))
	s, _ := f.Status(0, "i")
	want := Failure{1, "Invalid numeric value: 'x'", "k1"}
	require.Equal(t, want, Failure{s.Failures, s.LastError, s.LastErrorKey})
	require.Equal(t, want, s.FieldFailures["n"])
}

func TestTenantPaysOnlyForLiveDocuments(t *testing.T) {
	const keys = 1000
	f := newFixture(t, slots.FirstTenantDB)
	tenant := slots.TenantOf(f.db)
	charged := func() int64 { return f.ks.TenantMemory(tenant) - f.ks.MemoryOf(f.db).Used() }
	f.ks.Gate(func() { f.ks.DropUnused(tenant) })
	for i := range keys {
		f.write(fmt.Sprint("k", i), strconv.Itoa(i))
	}
	f.read(Scope{})
	require.Greater(t, charged(), int64(10*keys))
	f.ks.Gate(func() {
		for i := range keys {
			key := fmt.Append(nil, "k", i)
			f.ks.Part(f.db, slots.Of(key)).Remove(f.ks.Hash(key), key)
		}
		require.Zero(t, charged())
	})
}

func TestIdleIndexesRunNothing(t *testing.T) {
	f := newFixture(t, 0)
	for i := range 300 {
		f.define(strconv.Itoa(i), fmt.Sprintf("PREFIX 1 p%d: SCHEMA n NUMERIC t TEXT", i))
		f.write(fmt.Sprintf("p%d:1", i), "1")
	}
	f.tasks.Wait()
	totals := f.Totals()
	require.EqualValues(t, 300, totals.Documents)
	require.Less(t, totals.Memory/300, int64(32<<10))
}
