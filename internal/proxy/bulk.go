package proxy

import "sync"

// bulkQueue lets the sessions of tenants that have used up a turn continue one at a time. Other clients then wait for
// one turn, however many connections a tenant floods.
type bulkQueue struct {
	wake func() // schedules next

	mu      sync.Mutex
	waiting []func()
}

func (q *bulkQueue) add(proceed func()) {
	q.mu.Lock()
	q.waiting = append(q.waiting, proceed)
	q.mu.Unlock()
	q.wake()
}

func (q *bulkQueue) next() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) == 0 {
		return
	}
	q.waiting[0]()
	q.waiting[0] = nil
	q.waiting = q.waiting[1:]
	if len(q.waiting) > 0 {
		q.wake()
	}
}
