package tenant

import (
	"maps"
	"math"
	"time"
)

const (
	// turnLength is how long the commands of one tenant may take in a round of an event loop.
	turnLength = int64(4 * time.Millisecond)
	// shortRound is the time at the start of a round that is not counted. Most rounds end within it.
	shortRound = int64(time.Millisecond)
)

// Turns divides an event loop's time among tenants, however many connections and pipelined commands each has. C is a
// connection. Times are those of Connection. The zero value is ready for use, and a nil Turns has no limits.
type Turns[C any] struct {
	countFrom int64
	resumed   bool // in this round
	byTenant  map[*Tenant]*turn[C]
}

type turn[C any] struct {
	spent   int64 // in this round
	waiting []C
}

// BeginRound gives a new turn to each tenant without waiting connections.
func (ts *Turns[C]) BeginRound(now int64) {
	ts.countFrom = now + shortRound
	ts.resumed = false
	if len(ts.byTenant) > 0 {
		maps.DeleteFunc(ts.byTenant, func(_ *Tenant, t *turn[C]) bool { return len(t.waiting) == 0 })
	}
}

// ResumeWaiting gives the other tenants their new turn, with their connections in the order of arrival. It does
// so once in a round.
func (ts *Turns[C]) ResumeWaiting(resume func(C)) {
	if len(ts.byTenant) == 0 || ts.resumed {
		return
	}
	ts.resumed = true
	for _, t := range ts.byTenant {
		t.spent = 0
		for len(t.waiting) > 0 && t.spent < turnLength {
			next := t.waiting[0]
			clear(t.waiting[:1])
			t.waiting = t.waiting[1:]
			resume(next)
		}
	}
}

// Waiting reports whether a connection needs another round.
func (ts *Turns[C]) Waiting() bool {
	if len(ts.byTenant) == 0 {
		return false
	}
	for _, t := range ts.byTenant {
		if len(t.waiting) > 0 {
			return true
		}
	}
	return false
}

// Deadline returns the time from which a connection that starts now must Wait instead of running another command.
func (ts *Turns[C]) Deadline(owner *Tenant, now int64) int64 {
	if ts == nil || owner == nil {
		return math.MaxInt64
	}
	if len(ts.byTenant) > 0 && ts.byTenant[owner] != nil {
		return now + turnLength - ts.byTenant[owner].spent
	}
	return now + turnLength
}

// Spend counts the time of a connection's commands.
func (ts *Turns[C]) Spend(owner *Tenant, began, now int64) {
	if ts != nil && owner != nil && now > ts.countFrom {
		ts.of(owner).spent += now - began
	}
}

// End ends the turn of a tenant, which may be nil.
func (ts *Turns[C]) End(owner *Tenant) {
	if owner != nil {
		ts.of(owner).spent = turnLength
	}
}

// Wait queues a connection for a later round.
func (ts *Turns[C]) Wait(owner *Tenant, c C) {
	ts.End(owner)
	t := ts.of(owner)
	t.waiting = append(t.waiting, c)
}

func (ts *Turns[C]) of(owner *Tenant) *turn[C] {
	t := ts.byTenant[owner]
	if t == nil {
		if ts.byTenant == nil {
			ts.byTenant = map[*Tenant]*turn[C]{}
		}
		t = new(turn[C])
		ts.byTenant[owner] = t
	}
	return t
}
