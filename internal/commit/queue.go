package commit

import "time"

// A replica that is slow to apply the stream queues it, and acknowledges it with receipts. A full queue delays all
// writes, and a long one delays a failover. The primary therefore slows down the accounts that fill it.

const (
	minQueue = 16 << 20
	maxQueue = 256 << 20

	// queuedTime is for how long the slow writes of one account may keep a replica busy before the account waits.
	queuedTime = time.Second
	// An account also waits if the queue is half full, and its own writes take one part in accountShares.
	accountShares = 8
)

// QueueLimit returns the size of a replica's queue, in bytes. maxMemory is 0 if there is no such limit.
func QueueLimit(maxMemory int64) int64 {
	if maxMemory == 0 {
		return maxQueue
	}
	return min(max(maxMemory/4, minQueue), maxQueue)
}

// Cost is what writes add to a replica's queue.
type Cost struct {
	Bytes int64
	Time  time.Duration
}

func (c Cost) plus(o Cost) Cost { return Cost{c.Bytes + o.Bytes, c.Time + o.Time} }

// queuedWrites are writes of one account that end at an offset.
type queuedWrites struct {
	Cost
	end int64
}

// account estimates the unapplied writes of a tenant. They are in two groups, so that the estimate also falls for a
// tenant that never stops writing.
type account struct {
	older, newer queuedWrites

	resume   chan struct{} // nil unless its clients wait
	resumeAt int64         // the applied offset at which resume is closed
}

// Queuing reports whether a replica that writes wait for has acknowledged more than it has applied.
func (t *Tracker) Queuing() bool { return t.queuing.Load() }

// Charge adds writes that end at offset to an account. limit is the QueueLimit. If the result is not nil, their client
// must run no further command until it is closed.
func (t *Tracker) Charge(id int, cost Cost, offset, limit int64) <-chan struct{} {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.Queuing() || offset <= t.queueStart {
		return nil
	}
	a := t.accounts[id]
	if a == nil {
		a = new(account)
		t.accounts[id] = a
	}
	a.newer = queuedWrites{a.newer.plus(cost), max(a.newer.end, offset)}
	queued := a.older.plus(a.newer.Cost)
	fillsQueue := offset-t.queueStart > limit/2 && queued.Bytes > limit/accountShares
	if a.resume == nil && (fillsQueue || queued.Time > queuedTime) {
		a.resume = make(chan struct{})
		a.resumeAt = offset
	}
	return a.resume
}

// settleAccounts forgets the writes that no connected replica has in its queue, and resumes their clients. The caller
// holds mu.
func (t *Tracker) settleAccounts() {
	start := int64(All)
	for _, name := range t.rule.Replicas {
		if p := t.replicas[name]; p.link != nil && p.applied < p.acked {
			start = min(start, p.applied)
		}
	}
	if start == t.queueStart {
		return
	}
	t.queueStart = start
	t.queuing.Store(start != All)
	for id, a := range t.accounts {
		if a.resume != nil && a.resumeAt <= start {
			close(a.resume)
			a.resume = nil
		}
		if a.older.end <= start {
			a.older = a.newer
			a.newer = queuedWrites{}
		}
		if a.older.end <= start {
			delete(t.accounts, id)
		}
	}
}
