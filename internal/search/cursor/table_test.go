package cursor

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var owner = Owner{DB: 1, Index: "i", User: "u"}

func open(table *Table, o Owner, rows int) (uint64, error) {
	return table.Open(Options{Owner: o, Tag: 0xffff, Count: 2, MaxIdle: time.Minute, MaxCursors: 2, MaxBytes: 4000}, make([][]byte, rows))
}

// newTable returns a table that must have released all memory when the test ends.
func newTable(t *testing.T) *Table {
	var charged atomic.Int64
	t.Cleanup(func() {
		if n := charged.Load(); n != 0 {
			t.Errorf("%d bytes are still charged", n)
		}
	})
	return NewTable(func(_ int, n int64) { charged.Add(n) }, func(db int, _ map[int]int64) bool { return db != 3 })
}

func TestOnlyTheOwnerReads(t *testing.T) {
	table := newTable(t)
	id, _ := open(table, owner, 8)
	if id >= 1e14 || Tag(id) != 0xffff {
		t.Fatalf("the ID is %d", id)
	}
	for _, other := range []Owner{{0, "i", "u"}, {1, "j", "u"}, {1, "i", "v"}} {
		if _, found := table.Read(other, id, 0); found || table.Delete(other, id) {
			t.Errorf("%v can use the cursor", other)
		}
	}
	for i, step := range []struct{ count, rows int }{{0, 2}, {3, 3}, {0, 3}, {0, 0}, {0, 0}} {
		if b, found := table.Read(owner, id, step.count); len(b.Rows) != step.rows || b.More != (i < 3) || found != (i < 4) {
			t.Errorf("read %d: %+v, %v", i, b, found)
		}
	}
}

func TestIdleCursorsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newTable(t)
		id, _ := open(table, owner, 20)
		for _, seconds := range []time.Duration{59, 59, 61} {
			time.Sleep(seconds * time.Second)
			if _, found := table.Read(owner, id, 0); found != (seconds < 60) {
				t.Errorf("found is %v after %d seconds", found, seconds)
			}
		}
	})
}

func TestCursorIsNotIdleWhileItsRowsAreLoaded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table, query := newTable(t), []byte("query")
		id, _ := table.Open(Options{Owner: owner, Count: 2, MaxIdle: time.Second, Deferred: query, MaxCursors: 1, MaxBytes: 4000}, make([][]byte, 8))
		table.Read(owner, id, 0)
		time.Sleep(5 * time.Second)
		if found, _ := table.Advance(owner, id, Progress{Consumed: 2, Deferred: query}); !found {
			t.Error("the cursor expired during a read")
		}
		time.Sleep(2 * time.Second)
		if _, found := table.Read(owner, id, 0); found {
			t.Error("the cursor did not expire after the read")
		}
	})
}

func TestLimits(t *testing.T) {
	table := newTable(t)
	for i, step := range []struct {
		owner Owner
		rows  int
		want  error
	}{{owner, 80, nil}, {owner, 80, ErrTooLarge}, {owner, 1, nil}, {owner, 1, ErrTooMany}, {Owner{1, "j", "u"}, 1, nil}, {Owner{2, "i", "u"}, 80, nil}, {Owner{DB: 3}, 1, ErrTooLarge}} {
		if _, err := open(table, step.owner, step.rows); err != step.want {
			t.Errorf("step %d: got %v, want %v", i, err, step.want)
		}
	}
	if ofIndex, ofDatabase := table.Count(1, "i"); ofIndex != 2 || ofDatabase != 3 {
		t.Errorf("the counts are %d and %d", ofIndex, ofDatabase)
	}
	table.Retain(func(int, string) bool { return false })
}
