package keyspace

import (
	"iter"
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"clusternode/slots"
)

// deadlineKind separates deadlines that are acted on in different states of the node.
type deadlineKind uint8

const (
	// ttlDeadlines are those of keys and hash fields, which only a primary removes.
	ttlDeadlines deadlineKind = iota
	// recordDeadlines are those of the idempotency records of streams. An expired record has no
	// effect and its removal is not replicated, so every node removes its own.
	recordDeadlines
	deadlineKinds
)

// databaseExpiry is the expiration state of a database.
type databaseExpiry struct {
	indexes [deadlineKinds]atomic.Pointer[deadlineIndex] // nil until there is a deadline
	served  atomic.Bool                                  // the database is neither staged nor flushed
	avgTTL  atomic.Int64                                 // milliseconds; 0 is unknown
	sample  tablePoint                                   // where sampling continues; guarded by housekeeper.turn
}

// deadlineIndex finds the slots of a database in which deadlines may have passed. It is a radix tree
// over the slot numbers whose nodes are created on first use.
type deadlineIndex struct {
	db   *database
	kind deadlineKind
	root boundsNode[boundsNode[boundsLeaf]]

	mu     sync.Mutex   // guards the bounds in the nodes and the creation of nodes
	cursor atomic.Int32 // the slot at which dueSlots continues

	due      atomic.Int64 // the lowest bound; a change needs mu and deadlineQueue.mu
	position int          // in the deadlineQueue, or -1; guarded by its mu
}

const (
	leafSlots    = 16
	nodeChildren = 32
	branchSlots  = leafSlots * nodeChildren
)

type boundsLeaf [leafSlots]partBounds

type boundsNode[T any] struct {
	children [nodeChildren]atomic.Pointer[T]
	due      [nodeChildren]int64 // the lowest bound under each child
}

func (n *boundsNode[T]) init() {
	for i := range n.due {
		n.due[i] = never
	}
}

// deadlines returns an index of the database, and creates it if necessary.
func (d *database) deadlines(kind deadlineKind) *deadlineIndex {
	stored := &d.expiry.indexes[kind]
	if stored.Load() == nil {
		index := &deadlineIndex{db: d, kind: kind, position: -1}
		index.root.init()
		index.due.Store(never)
		if stored.CompareAndSwap(nil, index) {
			d.fixed.Add(int64(unsafe.Sizeof(*index)))
		}
	}
	return stored.Load()
}

// setServed starts or ends active expiration in a database, which may be nil. Nobody else is using it.
func (d *database) setServed(served bool) {
	if d == nil {
		return
	}
	d.expiry.served.Store(served)
	for kind := range deadlineKinds {
		if index := d.expiry.indexes[kind].Load(); index != nil {
			index.publish(index.due.Load())
		}
	}
}

// find returns the bounds of a slot, or nil. It takes no lock.
func (x *deadlineIndex) find(s slots.Slot) *partBounds {
	if branch := x.root.children[s/branchSlots].Load(); branch != nil {
		if leaf := branch.children[s/leafSlots%nodeChildren].Load(); leaf != nil {
			return &leaf[s%leafSlots]
		}
	}
	return nil
}

// add is find, but creates the nodes that are missing.
func (x *deadlineIndex) add(s slots.Slot) *partBounds {
	x.mu.Lock()
	defer x.mu.Unlock()
	branch := x.root.children[s/branchSlots].Load()
	if branch == nil {
		branch = new(boundsNode[boundsLeaf])
		branch.init()
		x.root.children[s/branchSlots].Store(branch)
		x.db.fixed.Add(int64(unsafe.Sizeof(*branch)))
	}
	if x.find(s) == nil {
		leaf := new(boundsLeaf)
		for i := range leaf {
			leaf[i].due = never
		}
		branch.children[s/leafSlots%nodeChildren].Store(leaf)
		x.db.fixed.Add(int64(unsafe.Sizeof(*leaf)))
	}
	return x.find(s)
}

// set replaces the bound of a slot that has been added. The caller holds the slot lock.
func (x *deadlineIndex) set(s slots.Slot, bound int64) {
	x.mu.Lock()
	defer x.mu.Unlock()
	i, j := s/branchSlots, s/leafSlots%nodeChildren
	branch := x.root.children[i].Load()
	leaf := branch.children[j].Load()
	leaf[s%leafSlots].due = bound
	for k := range leaf {
		bound = min(bound, leaf[k].due)
	}
	if bound == branch.due[j] {
		return
	}
	branch.due[j] = bound
	x.root.due[i] = slices.Min(branch.due[:])
	if due := slices.Min(x.root.due[:]); due != x.due.Load() {
		x.publish(due)
	}
}

// publish passes the lowest bound on to housekeeping.
func (x *deadlineIndex) publish(due int64) {
	h := &x.db.ks.house
	if h.expiry.queues[x.kind].update(x, due) {
		h.endRest()
	}
}

// nextDue returns the first slot from a given one on whose bound is before now, or slots.Count. It skips
// hidden slots, of which a large import keeps thousands due.
func (x *deadlineIndex) nextDue(from int, now int64) int {
	hidden := x.db.ks.Hidden()
	x.mu.Lock()
	defer x.mu.Unlock()
	for at := uint(from); at < slots.Count; {
		branch, j := x.root.children[at/branchSlots].Load(), at/leafSlots%nodeChildren
		switch {
		case hidden != nil && hidden.Has(slots.Slot(at)):
			at = uint(hidden.NextAbsent(slots.Slot(at)))
		case x.root.due[at/branchSlots] >= now:
			at += branchSlots - at%branchSlots
		case branch.due[j] >= now:
			at += leafSlots - at%leafSlots
		case branch.children[j].Load()[at%leafSlots].due >= now:
			at++
		default:
			return int(at)
		}
	}
	return slots.Count
}

// dueSlots yields each visible slot whose bound is before now once. It starts after the slot that it last
// yielded, so that slots take turns when callers stop early.
func (x *deadlineIndex) dueSlots(now int64) iter.Seq[slots.Slot] {
	return func(yield func(slots.Slot) bool) {
		start := int(x.cursor.Load())
		for _, span := range [2][2]int{{start, slots.Count}, {0, start}} {
			for i := x.nextDue(span[0], now); i < span[1]; i = x.nextDue(i+1, now) {
				x.cursor.Store(int32(i + 1))
				if !yield(slots.Slot(i)) {
					return
				}
			}
		}
	}
}
