package keyspace

import (
	"math"
	"sync/atomic"
	"time"

	"clusternode/slots"
)

// This file schedules active expiration. The package comment describes the bounds that it follows.

// activeExpiry is the node's state of active expiration.
type activeExpiry struct {
	queues  [deadlineKinds]deadlineQueue
	enabled atomic.Bool // see SetActiveExpire
	held    atomic.Bool // see HoldExpiry
	// surveySoon asks for an early survey: an average TTL is unknown, or marks are left to check.
	surveySoon atomic.Bool

	hasListeners func(db int) bool // see HousekeepingOptions; constant after Start

	// Guarded by housekeeper.turn.
	turns    []*deadlineIndex // the databases that have not had their turn in this round
	behind   time.Time        // since when runs have ended with work left; zero if the last one did not
	ran      time.Time        // the start of the last run
	resume   time.Time        // no run starts before it; see batchPause
	notified time.Time        // the start of the last run that removed data in a database with listeners
	surveyed time.Time
	sampleDB int // where sampling continues
}

const (
	turnWork = 8 * visitWork // of one database, before the next one has its turn

	surveyPeriod = restPeriod * 9 / 10 // so that every run of resting housekeeping has a survey
	surveyTime   = 5 * time.Millisecond
)

// SetActiveExpire turns the removal of expired keys in the background on or off.
func (ks *Keyspace) SetActiveExpire(on bool) {
	ks.house.expiry.enabled.Store(on)
	ks.house.endRest()
}

// HoldExpiry keeps active expiration from removing keys and fields, whatever SetActiveExpire says:
// for CLIENT PAUSE, and on a replica.
func (ks *Keyspace) HoldExpiry(on bool) {
	ks.house.expiry.held.Store(on)
	ks.house.endRest()
}

// allows reports whether expired data of a kind may be removed now.
func (a *activeExpiry) allows(kind deadlineKind) bool {
	return a.enabled.Load() && (kind == recordDeadlines || !a.held.Load())
}

// dueBefore reports whether there may be data to remove at a time.
func (a *activeExpiry) dueBefore(now int64) bool {
	for kind := range deadlineKinds {
		if a.queues[kind].due.Load() < now && a.allows(kind) {
			return true
		}
	}
	return false
}

// appendDue is deadlineQueue.appendDue for all kinds that may be removed now.
func (a *activeExpiry) appendDue(list []*deadlineIndex, now int64, limit int) []*deadlineIndex {
	for kind := range deadlineKinds {
		if a.allows(kind) {
			list = a.queues[kind].appendDue(list, now, limit)
		}
	}
	return list
}

// ExpireNow removes all data that has expired at the given time, in Unix milliseconds, and returns
// the number of expired keys. The caller has not entered.
func (ks *Keyspace) ExpireNow(now int64) int {
	h := &ks.house
	h.turn.Lock()
	defer h.turn.Unlock()
	x := ks.NewExecutor("expire")
	defer x.Close()
	x.Enter()
	defer x.Leave()
	r := expireRun{h: h, x: x, now: now, budget: visitWork, inTime: func() bool { return true }}
	r.run()
	h.checkMarks(x, r.inTime)
	return r.keys
}

// expire is the part of a housekeeping run that belongs to expiration.
func (h *housekeeper) expire(x *Executor, period time.Duration) {
	x.Enter()
	defer x.Leave()
	a, start := &h.expiry, time.Now()
	h.survey(x, start)
	if start.Before(a.resume) {
		return
	}
	effort, interval := int(h.effort.Load()), min(start.Sub(a.ran), restPeriod)
	a.ran = start
	if a.behind.IsZero() {
		a.behind = start
	}
	limit, budget := expirePace(period, effort, start.Sub(a.behind))
	r := expireRun{h: h, x: x, now: start.UnixMilli(), budget: budget}
	r.inTime = func() bool { return time.Since(start) < limit }
	finished := r.run()
	if r.notified {
		a.notified = start
	}
	if finished {
		a.behind = time.Time{}
		h.work.behind.Store(0)
		if r.frequent(interval) && start.Sub(a.notified) > promptTime {
			a.resume = start.Add(r.batchPause(interval, h.ks.UsedMemory(), period, effort))
		}
	} else {
		h.work.capped.Add(1)
		h.work.behind.Store(int64(time.Since(a.behind)))
	}
	h.work.expiring.Add(int64(time.Since(start)))
}

// survey samples TTLs and checks marks, if it is time for that.
func (h *housekeeper) survey(x *Executor, now time.Time) {
	a, period := &h.expiry, surveyPeriod
	if a.surveySoon.Load() {
		period /= 10
	}
	if now.Sub(a.surveyed) < period {
		return
	}
	a.surveyed = now
	a.surveySoon.Store(false)
	if a.allows(ttlDeadlines) {
		h.sampleTTLs(x, now.UnixMilli())
	}
	if a.enabled.Load() && !h.checkMarks(x, func() bool { return time.Since(now) < surveyTime }) {
		a.surveySoon.Store(true)
	}
}

// expiryMayRest reports whether expiration can do without a run for restPeriod.
func (h *housekeeper) expiryMayRest() bool {
	a := &h.expiry
	h.turn.Lock()
	paused := a.resume.Sub(a.ran) >= surveyPeriod && time.Since(a.ran) < restPeriod-surveyPeriod
	h.turn.Unlock()
	return !a.surveySoon.Load() && (paused || !a.dueBefore(unixMillis()+restPeriod.Milliseconds()))
}

// requestSurvey makes one of the next runs take a survey.
func (h *housekeeper) requestSurvey() {
	if a := &h.expiry; !a.surveySoon.Load() && a.allows(ttlDeadlines) {
		a.surveySoon.Store(true)
		h.endRest()
	}
}

// expireRun is one run of active expiration.
type expireRun struct {
	h      *housekeeper
	x      *Executor
	now    int64
	budget int // of a visit
	inTime func() bool

	removals
	notified bool // some of the removals had listeners
}

// run lets the databases take turns until no expired data is within reach. It reports false if the
// time ran out first; the next run then completes the round.
func (r *expireRun) run() bool {
	a := &r.h.expiry
	blocked := map[*deadlineIndex]bool{} // waiting for their slots in every round would slow down the others
	for progress := true; progress; {
		progress = len(a.turns) > 0 // a new round must follow the rest of an old one
		if !progress {
			a.turns = a.appendDue(nil, r.now, math.MaxInt)
		}
		for len(a.turns) > 0 {
			index := a.turns[0]
			a.turns = a.turns[1:]
			if !blocked[index] && r.turn(index) {
				progress = true
			} else {
				blocked[index] = true
			}
			if !r.inTime() {
				return false
			}
		}
	}
	a.turns = nil
	return true
}

// turn visits some due slots of a database, and reports whether it could visit any.
func (r *expireRun) turn(index *deadlineIndex) bool {
	h, d, work := r.h, index.db, 0
	for s := range index.dueSlots(r.now) {
		if !h.lockPart(r.x, d, s) {
			if d.expiry.served.Load() && r.inTime() {
				continue
			}
			break
		}
		// The node may have become a replica while it waited for the lock.
		if !h.expiry.allows(index.kind) {
			h.unlockPart(s)
			break
		}
		v := visit{p: d.part(s), kind: index.kind, now: r.now, budget: r.budget}
		v.run()
		if !r.notified && v.bytes > 0 && h.expiry.hasListeners != nil {
			r.notified = h.expiry.hasListeners(d.index)
		}
		h.unlockPart(s)
		r.add(v.removals)
		work += r.budget - v.budget
		if work >= turnWork {
			break
		}
	}
	return work > 0
}

// lockPart locks a slot for work in a database. It reports false, without the lock, if the slot is
// hidden or held by a long command, or if the database has been flushed.
func (h *housekeeper) lockPart(x *Executor, d *database, s slots.Slot) bool {
	x.Yield()
	if h.ks.hides(int(s)) {
		return false
	}
	if locked, _ := x.lockUnlessPinned(s); !locked {
		return false
	}
	if !d.expiry.served.Load() || h.ks.hides(int(s)) {
		h.ks.Unlock(s)
		return false
	}
	h.hold.begin()
	return true
}

func (h *housekeeper) unlockPart(s slots.Slot) {
	h.hold.end()
	h.ks.Unlock(s)
}
