package cursor

import (
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
)

// randomBits and the 16 bits of a tag keep IDs below 1e14, which Lua prints without an exponent.
const randomBits = 30

// The bytes of bookkeeping for a cursor and for each of its rows.
const (
	cursorOverhead = 320
	rowOverhead    = 32
)

// The errors of Open.
var (
	ErrTooMany  = errors.New("too many cursors are open for this index (search-index-cursor-limit, INDEX_CURSOR_LIMIT). Read them to the end, or use FT.CURSOR DEL")
	ErrTooLarge = errors.New("the cursors on this node need too much memory (search-max-query-memory, maxmemory). Load fewer fields, or use FT.CURSOR DEL")
)

// Tag returns the tag of the node that has the cursor.
func Tag(id uint64) uint16 { return uint16(id >> randomBits) }

// Owner says who may use a cursor.
type Owner struct {
	DB          int
	Index, User string
}

// Options describe a new cursor, and the limits that apply to it.
type Options struct {
	Owner
	Tag     uint16
	Total   int // reported with every batch
	Count   int // the rows in a batch
	MaxIdle time.Duration
	// Deferred, if set, describes a query. The cursor's rows are then references, which the reader loads.
	Deferred []byte

	MaxCursors int   // of the index
	MaxBytes   int64 // of all cursors of the database
}

// Batch is the result of a read.
type Batch struct {
	Total int
	Rows  [][]byte
	More  bool // the table has further rows

	// Only a deferred cursor has these. Its rows stay in the table until Advance.
	Deferred     []byte
	Reads, Count int
}

type cursor struct {
	Options
	rows  [][]byte
	reads int // the calls of Advance
	bytes int64
	used  time.Time
	timer *time.Timer
}

// Fits reports whether db may have a new cursor. sizes has the bytes of each database, including that cursor.
type Fits func(db int, sizes map[int]int64) bool

// Table holds the cursors of a node. It is safe for concurrent use.
type Table struct {
	charge func(db int, bytes int64)
	fits   Fits

	mu        sync.Mutex
	databases map[int]map[uint64]*cursor
}

// NewTable returns an empty table. It calls charge with each change in the memory of a database.
func NewTable(charge func(db int, bytes int64), fits Fits) *Table {
	return &Table{charge: charge, fits: fits, databases: map[int]map[uint64]*cursor{}}
}

// size returns the memory of rows in a cursor.
func size(rows [][]byte) (bytes int64) {
	for _, row := range rows {
		bytes += int64(len(row) + rowOverhead)
	}
	return bytes
}

// Open makes a cursor that owns rows, and returns its ID, which is not 0.
func (t *Table) Open(o Options, rows [][]byte) (uint64, error) {
	c := &cursor{Options: o, rows: rows, bytes: cursorOverhead + size(rows) + int64(len(o.Deferred)), used: time.Now()}
	t.mu.Lock()
	defer t.mu.Unlock()
	sizes := t.sizes()
	sizes[o.DB] += c.bytes
	switch {
	case t.count(o.DB, o.Index) >= o.MaxCursors:
		return 0, ErrTooMany
	case sizes[o.DB] > o.MaxBytes || !t.fits(o.DB, sizes):
		return 0, ErrTooLarge
	}
	if t.databases[o.DB] == nil {
		t.databases[o.DB] = map[uint64]*cursor{}
	}
	var id uint64
	for id == 0 || t.databases[o.DB][id] != nil {
		id = uint64(o.Tag)<<randomBits | rand.Uint64N(1<<randomBits)
	}
	t.databases[o.DB][id] = c
	t.charge(o.DB, c.bytes)
	c.timer = time.AfterFunc(o.MaxIdle, func() { t.expire(id, c) })
	return id, nil
}

func (t *Table) sizes() map[int]int64 {
	sizes := map[int]int64{}
	for db, cursors := range t.databases {
		for _, c := range cursors {
			sizes[db] += c.bytes
		}
	}
	return sizes
}

func (t *Table) count(db int, index string) (ofIndex int) {
	for _, c := range t.databases[db] {
		if c.Index == index {
			ofIndex++
		}
	}
	return ofIndex
}

func (t *Table) expire(id uint64, c *cursor) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.databases[c.DB][id] != c {
		return
	}
	if left := c.MaxIdle - time.Since(c.used); left > 0 {
		c.timer.Reset(left)
		return
	}
	t.remove(id, c)
}

func (t *Table) remove(id uint64, c *cursor) {
	c.timer.Stop()
	c.rows = nil // a stopped timer may refer to the cursor for a while
	t.charge(c.DB, -c.bytes)
	delete(t.databases[c.DB], id)
	if len(t.databases[c.DB]) == 0 {
		delete(t.databases, c.DB)
	}
}

// Read takes the next rows of a cursor. A count above 0 also applies to later reads.
func (t *Table) Read(owner Owner, id uint64, count int) (b Batch, found bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.databases[owner.DB][id]
	if c == nil || c.Owner != owner {
		return Batch{}, false
	}
	if count > 0 {
		c.Count = count
	}
	if c.Deferred != nil {
		c.used = time.Now().Add(loadingTime)
		rows := slices.Clone(c.rows[:min(c.Count, len(c.rows))])
		return Batch{Total: c.Total, Rows: rows, More: len(rows) < len(c.rows), Deferred: c.Deferred, Reads: c.reads, Count: c.Count}, true
	}
	if c.Count > len(c.rows) { // as in Redis, a full batch is never the last
		b = Batch{Total: c.Total, Rows: c.rows}
		t.remove(id, c)
		return b, true
	}
	b = Batch{Total: c.Total, Rows: slices.Clone(c.rows[:c.Count]), More: true}
	clear(c.rows[:c.Count])
	c.rows = c.rows[c.Count:]
	c.used = time.Now()
	released := size(b.Rows)
	c.bytes -= released
	t.charge(c.DB, -released)
	return b, true
}

// Delete removes a cursor, and reports whether the owner had it.
func (t *Table) Delete(owner Owner, id uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.databases[owner.DB][id]
	if c == nil || c.Owner != owner {
		return false
	}
	t.remove(id, c)
	return true
}

// Retain removes the cursors of the indexes for which keep returns false.
func (t *Table) Retain(keep func(db int, index string) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for db, cursors := range t.databases {
		for id, c := range cursors {
			if !keep(db, c.Index) {
				t.remove(id, c)
			}
		}
	}
}

// Collect removes the cursors of an index that are idle for too long, without waiting for their timers.
// It returns their number.
func (t *Table) Collect(db int, index string) (removed int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, c := range t.databases[db] {
		if c.Index == index && time.Since(c.used) >= c.MaxIdle {
			t.remove(id, c)
			removed++
		}
	}
	return removed
}

// Totals returns the number and the memory of all cursors.
func (t *Table) Totals() (count, bytes int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, cursors := range t.databases {
		for _, c := range cursors {
			count++
			bytes += c.bytes
		}
	}
	return count, bytes
}

// Count returns the number of cursors of an index, and of its database.
func (t *Table) Count(db int, index string) (ofIndex, ofDatabase int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.count(db, index), len(t.databases[db])
}
