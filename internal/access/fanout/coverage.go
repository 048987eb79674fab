package fanout

import (
	"sync"
	"sync/atomic"

	"clusternode/cluster"
	"clusternode/slots"
)

// coverage says of which slots a node has keys that clients can see. A replica has the coverage of its primary.
type coverage struct {
	primary string
	whole   slots.Set // it has all their keys
	staying slots.Set // whole or importing: no key leaves
	leaving slots.Set // migrating key by key: no key arrives
}

func coverageOf(v *cluster.View) *coverage {
	t, c := v.Table, &coverage{primary: v.MyID()}
	if v.IsReplica() {
		c.primary = v.MyPrimaryID()
	}
	for owned := range t.Owned() {
		if t.Mine(owned.First) {
			c.whole.AddRange(owned)
		}
	}
	importing, migrating := v.OpenSlots()
	c.leaving = migrating
	intersect(&c.leaving, &c.whole)
	c.staying = importing
	c.staying.Union(&c.whole)
	c.staying.Subtract(&c.leaving)
	for _, excluded := range []*slots.Set{v.Hidden, v.Held} {
		if excluded != nil {
			c.staying.Subtract(excluded)
			c.leaving.Subtract(excluded)
		}
	}
	intersect(&c.whole, &c.staying)
	return c
}

// narrow removes the slots that have another state in next.
func (c *coverage) narrow(next *coverage) {
	if c.primary != next.primary {
		*c = coverage{}
	}
	intersect(&c.whole, &next.whole)
	intersect(&c.staying, &next.staying)
	intersect(&c.leaving, &next.leaving)
}

// check returns an error unless all slots of a set are whole or, if that is allowed, open.
func (c *coverage) check(set *slots.Set, allowOpen bool) error {
	covered := c.whole
	if allowOpen {
		covered.Union(&c.staying)
		covered.Union(&c.leaving)
	}
	if slot, found := firstOutside(set, &covered); found {
		return slotUnsettled(slot, "is moving to another node")
	}
	return nil
}

func intersect(set, other *slots.Set) {
	outside := *set
	outside.Subtract(other)
	set.Subtract(&outside)
}

func firstOutside(set, other *slots.Set) (slot slots.Slot, found bool) {
	for slot := range set.Without(other) {
		return slot, true
	}
	return 0, false
}

// topology follows the views of the cluster. Comparing the views before and after a handler would miss a slot that
// has left and returned.
type topology struct {
	view atomic.Pointer[cluster.View] // changes under mu

	mu      sync.Mutex
	current *coverage // of view; nil until it is needed
	watches map[*watch]struct{}
}

// watch finds the slots whose state does not change for some time.
type watch struct {
	view  *cluster.View // at the start
	start *coverage
	kept  *coverage // guarded by topology.mu
}

func (t *topology) set(v *cluster.View) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.view.Store(v)
	t.current = nil
	for w := range t.watches {
		w.kept = new(*w.kept) // the first one is shared
		w.kept.narrow(t.coverageLocked())
	}
}

func (t *topology) coverageLocked() *coverage {
	if t.current == nil {
		t.current = coverageOf(t.view.Load())
	}
	return t.current
}

func (t *topology) coverage() *coverage {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.coverageLocked()
}

func (t *topology) watch() *watch {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.watches == nil {
		t.watches = map[*watch]struct{}{}
	}
	now := t.coverageLocked()
	w := &watch{view: t.view.Load(), start: now, kept: now}
	t.watches[w] = struct{}{}
	return w
}

// end returns what the node has covered throughout a watch. It may be called again.
func (t *topology) end(w *watch) *coverage {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.watches, w)
	return w.kept
}
