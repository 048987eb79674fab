package proxy

import (
	"maps"
	"sync"
	"time"

	"clusternode/pubsub"
	"clusternode/slots"
)

// MoveClock records when moves last changed a node's subscriptions. A moving subscriber is briefly on two nodes, and a
// query that visits the nodes at different times can also miss it on both. The zero value is ready for use.
type MoveClock struct {
	mu     sync.Mutex
	recent map[movedKind]*moveActivity
	pruned time.Time
}

// movedKind keeps the moves of one tenant, or of one kind of subscription, from delaying the queries about others.
type movedKind struct {
	tenant slots.Tenant
	kind   pubsub.Kind
}

type moveActivity struct {
	arriving int // moves to this node that are in progress
	changed  time.Time
}

// kindsOf returns the distinct kinds of some subscriptions.
func kindsOf(tenant slots.Tenant, keys []subscriptionKey) map[movedKind]bool {
	kinds := map[movedKind]bool{}
	for _, key := range keys {
		kinds[movedKind{tenant, key.kind}] = true
	}
	return kinds
}

// note records a change, and adds to the number of moves in progress.
func (c *MoveClock) note(kinds map[movedKind]bool, arriving int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil {
		c.recent = map[movedKind]*moveActivity{}
	}
	now := time.Now()
	if now.Sub(c.pruned) > replayWindow {
		c.pruned = now
		maps.DeleteFunc(c.recent, func(_ movedKind, a *moveActivity) bool { return a.quiet() == replayWindow })
	}
	for kind := range kinds {
		if c.recent[kind] == nil {
			c.recent[kind] = new(moveActivity)
		}
		c.recent[kind].arriving += arriving
		c.recent[kind].changed = now
	}
}

// arrive records a move to this node until end is called. A move that outlasts the replay log cannot succeed, so it also
// ends then. Otherwise a stalled proxy would stall PUBSUB on all others.
func (c *MoveClock) arrive(kinds map[movedKind]bool) (end func()) {
	c.note(kinds, 1)
	finish := sync.OnceFunc(func() { c.note(kinds, -1) })
	expiry := time.AfterFunc(replayWindow, finish)
	return func() {
		expiry.Stop()
		finish()
	}
}

// quiet returns the time since a move last changed a kind of subscriptions, up to replayWindow.
func (c *MoveClock) quiet(kind movedKind) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := c.recent[kind]; a != nil {
		return a.quiet()
	}
	return replayWindow
}

func (a *moveActivity) quiet() time.Duration {
	if a.arriving > 0 {
		return 0
	}
	return min(time.Since(a.changed), replayWindow)
}

// moveAge is the number of the mark that follows a PUBSUB command. It is 1 more than the microseconds since a move last
// changed the subscriptions in question. Releases depend on this.
type moveAge uint64

// settled is the moveAge of a node without recent moves, and of a release that has no moves. The owner of a pinned
// tenant also says with it that no other node has the tenant's subscribers.
const settled moveAge = 0

// overlaps reports whether a move may have changed the subscriptions during a query that took the given time.
func (a moveAge) overlaps(took time.Duration) bool {
	return a != settled && uint64(a-1) <= uint64(took.Microseconds())
}

// NoteQuery makes the next mark end with a moveAge, and with the ID of a former owner that may still have subscribers of
// a pinned tenant. Call it after a PUBSUB command has read the subscriptions.
func (m *Mover) NoteQuery(log *ReplayLog, clock *MoveClock, tenant slots.Tenant, kind pubsub.Kind) {
	m.former = ""
	if tenant.Pinned() {
		m.former = log.formerOwner(tenant.Slot())
	}
	quiet := clock.quiet(movedKind{tenant, kind})
	m.result = uint64(settled)
	if quiet < replayWindow || m.former != "" {
		m.result = uint64(quiet.Microseconds()) + 1
	}
}
