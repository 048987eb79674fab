package tenant

import (
	"sync"
	"sync/atomic"
)

// queryFactor relates the memory of a query to its largest intermediate result, which is also sorted and encoded.
const queryFactor = 3

// QueryMemory charges a query to its tenant. Any goroutine may use it, and a nil one has no limit.
type QueryMemory struct {
	tenant  *Tenant
	granted atomic.Int64

	mu     sync.Mutex
	charge Charge
}

// NewQuery returns nil for a nil tenant. The caller must call Release.
func (t *Tenant) NewQuery() *QueryMemory {
	if t == nil {
		return nil
	}
	q := &QueryMemory{tenant: t}
	q.granted.Store(SmallWork / queryFactor)
	return q
}

// Use is called with the size of a result as it grows. It returns ErrMemory if the tenant lacks the room.
func (q *QueryMemory) Use(bytes int64) error {
	if q == nil || bytes <= q.granted.Load() {
		return nil
	}
	return q.grow(bytes + SmallWork/queryFactor)
}

// UseOnce is Use for memory that is neither sorted nor encoded, such as that of a compiled query.
func (q *QueryMemory) UseOnce(bytes int64) error { return q.Use(bytes / queryFactor) }

func (q *QueryMemory) grow(bytes int64) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.tenant == nil || bytes <= q.granted.Load() {
		return nil
	}
	if !q.charge.Reserve(q.tenant, queryFactor*bytes) {
		return q.tenant.shortageFor(queryFactor * bytes)
	}
	q.granted.Store(bytes)
	return nil
}

// shortageFor returns the error for a query that was refused some bytes.
func (t *Tenant) shortageFor(bytes int64) error {
	switch {
	case t != t.ledger.ordinary:
		return ErrMemory
	case bytes <= min(t.ledger.memory().Pool()-t.cursors.Load(), t.Room(bytes)+t.WorkingMemory()):
		return ErrQueriesBusy
	}
	return ErrQueryMemory
}

// NoteCursors records a change in the part of the tenant's working memory that its cursors have. t may be nil.
func (t *Tenant) NoteCursors(bytes int64) {
	if t != nil {
		t.cursors.Add(bytes)
	}
}

// Reset refunds the memory of a query that has dropped its results, and goes on.
func (q *QueryMemory) Reset() {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.charge.Release()
	q.granted.Store(SmallWork / queryFactor)
}

// Release refunds the memory. Later calls of Use charge nothing.
func (q *QueryMemory) Release() {
	if q == nil {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	q.charge.Release()
	q.tenant = nil
}
