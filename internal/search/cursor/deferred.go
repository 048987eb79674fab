package cursor

import (
	"bytes"
	"time"
)

// loadingTime is how long a cursor does not count as idle between Read and Advance. A read that fails never advances.
const loadingTime = time.Minute

// Progress is the outcome of reading a deferred cursor.
type Progress struct {
	Reads    int      // Batch.Reads
	Consumed int      // of the rows in the cursor
	Added    [][]byte // references that follow those in the cursor; the table keeps them
	Deferred []byte   // replaces Options.Deferred; empty if the cursor has ended
}

// Advance completes the read of a deferred cursor. It changes nothing if another read has overtaken it.
func (t *Table) Advance(owner Owner, id uint64, p Progress) (found, overtaken bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.databases[owner.DB][id]
	switch {
	case c == nil || c.Owner != owner || c.Deferred == nil:
		return false, false
	case c.reads != p.Reads || p.Consumed > len(c.rows):
		return true, true
	case len(p.Deferred) == 0:
		t.remove(id, c)
		return true, false
	}
	growth := size(p.Added) - size(c.rows[:p.Consumed]) + int64(len(p.Deferred)-len(c.Deferred))
	clear(c.rows[:p.Consumed])
	c.rows = append(c.rows[p.Consumed:], p.Added...)
	c.Deferred = bytes.Clone(p.Deferred)
	c.reads++
	c.used = time.Now()
	c.timer.Reset(c.MaxIdle)
	c.bytes += growth
	t.charge(c.DB, growth)
	return true, false
}
