package proxy

import (
	"sync"
	"sync/atomic"

	"clusternode/slots"
)

// bulkQueue lets the sessions that have used up a turn continue, one of each tenant at a time. Other clients then wait
// for one turn, however many connections a tenant floods.
type bulkQueue struct {
	wake func()      // schedules next
	busy atomic.Bool // waiting is not empty

	mu      sync.Mutex
	waiting map[slots.Tenant][]func()
}

func (q *bulkQueue) add(owner slots.Tenant, proceed func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting == nil {
		q.waiting = map[slots.Tenant][]func(){}
	}
	q.waiting[owner] = append(q.waiting[owner], proceed)
	q.busy.Store(true)
	q.wake()
}

func (q *bulkQueue) has(owner slots.Tenant) bool {
	if !q.busy.Load() {
		return false
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.waiting[owner] != nil
}

func (q *bulkQueue) next() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for owner, sessions := range q.waiting {
		sessions[0]()
		sessions[0] = nil
		q.waiting[owner] = sessions[1:]
		if len(sessions) == 1 {
			delete(q.waiting, owner)
		}
	}
	q.busy.Store(len(q.waiting) > 0)
	if len(q.waiting) > 0 {
		q.wake()
	}
}
