package indexer

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

// startQuery returns a function that waits for what the query has found.
func (f *fixture) startQuery() func() numbers {
	var r *Reader
	var err error
	var query sync.WaitGroup
	query.Go(func() {
		ctx, cancel := context.WithTimeout(f.t.Context(), poll.Limit)
		defer cancel()
		r, err = f.Open(ctx, Scope{DB: f.db}, "i")
	})
	return func() numbers {
		query.Wait()
		require.NoError(f.t, err)
		defer r.Close()
		return f.contents(r.View())
	}
}

// letWriterRun gives a writer that does not wait the time to publish.
func letWriterRun() { time.Sleep(10 * linger) }

func TestBuildEndsAfterTheUnitThatCausedIt(t *testing.T) {
	swap := func(f *fixture) { f.ks.SwapDB(0, 1) }
	flush := func(f *fixture) { f.ks.FlushDB(0, false) }
	clearSlot := func(f *fixture) { f.ks.Part(0, slotOf("k1")).Clear() }
	refill := func(f *fixture) { f.put("k1", "1", alone) }
	for kind, inUnit := range map[string]func(*fixture, func()){
		"script":      func(f *fixture, body func()) { f.lockedSlots(body, slices.Collect(slots.Full().All())) },
		"transaction": func(f *fixture, body func()) { f.ks.Gate(body) },
	} {
		for name, unit := range map[string]struct{ empty, restore func(*fixture) }{
			"swap": {swap, swap}, "flush": {flush, refill}, "clear": {clearSlot, refill},
		} {
			t.Run(kind+" "+name, func(t *testing.T) {
				f := newFixture(t, 0)
				f.write("k1", "1")
				f.read(Scope{})
				var found func() numbers
				inUnit(f, func() {
					unit.empty(f)
					found = f.startQuery()
					letWriterRun()
					unit.restore(f)
				})
				require.Equal(t, numbers{"k1": 1}, found())
			})
		}
	}
}

func TestNewIndexWaitsForAKeyThatAScriptRecreates(t *testing.T) {
	f := newFixture(t, 0)
	f.Drop(0, "i")
	f.write("k1", "0")
	var found func() numbers
	f.locked(func() {
		f.ks.Part(0, slotOf("k1")).Clear()
		f.define("i", "PREFIX 1 k SCHEMA n NUMERIC")
		found = f.startQuery()
		letWriterRun()
		f.put("k1", "1", alone)
	}, "k1")
	require.Equal(t, numbers{"k1": 1}, found())
}

func TestBuildIgnoresScriptsOfOtherDatabases(t *testing.T) {
	pinned := slots.PinnedTenant(100, 0).DB(0)
	for db, own := range map[int]slots.Slot{1: 7, pinned: 100} {
		f := newFixture(t, db)
		others := slots.Full()
		others.Remove(own)
		if db == pinned {
			f.ks.Part(db, own) // which also creates the partitions of some other slots
		}
		f.lockedSlots(func() {
			f.define("i", "PREFIX 1 k SCHEMA n NUMERIC SORTABLE")
			require.Empty(t, f.startQuery()())
		}, slices.Collect(others.All()))
	}
}

// A reshard clears slots again and again, and the queue may never be empty.
func TestClearedSlotDoesNotProlongTheBuild(t *testing.T) {
	f := newFixture(t, 0)
	f.write("k{a}", "1")
	f.read(Scope{})
	f.locked(func() {
		f.put("k{b}", "2", alone)
		f.locked(func() { f.ks.Part(0, slotOf("a")).Clear() }, "a")
		l := f.find(0, "i")
		poll.Until(t, func() bool {
			l.mu.Lock()
			defer l.mu.Unlock()
			return l.completeLocked()
		})
	}, "b")
}
