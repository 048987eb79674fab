package indexer

import (
	"clusternode/internal/search/source"
	"clusternode/keyspace"
	"clusternode/slots"
)

// change is a key that the published index may not reflect.
type change struct {
	key  string
	slot slots.Slot
	seq  uint64 // its position among all changes of the queue

	fields source.Changed

	taken      bool // the writer has copied the key; only the writer sets it
	removal    bool // the key was removed at least once
	group      *group
	prev, next *change
}

// changeBytes estimates the memory of a change besides its key.
const changeBytes = 112

// group holds changes that must be published together. Groups that share a change are merged.
type group struct {
	mergedInto *group
	members    []*change // those that the writer has not been given yet
}

func (g *group) root() *group {
	for g.mergedInto != nil {
		if skip := g.mergedInto.mergedInto; skip != nil {
			g.mergedInto = skip
		}
		g = g.mergedInto
	}
	return g
}

func merge(a, b *group) {
	if a, b = a.root(), b.root(); a == b {
		return
	}
	if len(a.members) < len(b.members) {
		a, b = b, a
	}
	a.members = append(a.members, b.members...)
	b.members, b.mergedInto = nil, a
}

// openUnit is the last transaction, script or multi-key command of one worker.
type openUnit struct {
	began int64
	group *group
}

// queue lists the unpublished changes of an index, oldest first. The zero value is empty.
type queue struct {
	first, last *change
	pending     map[string]*change
	units       map[any]openUnit // by keyspace.Unit.Writer

	seq              uint64 // of the newest change
	length, removals int
	bytes            int64
}

// add returns the pending change of a key, and creates it if necessary.
func (q *queue) add(slot slots.Slot, key []byte, fields source.Changed) *change {
	if c := q.pending[string(key)]; c != nil {
		c.fields |= fields
		return c
	}
	q.seq++
	c := &change{key: string(key), slot: slot, seq: q.seq, fields: fields, prev: q.last}
	if q.last == nil {
		q.first, q.pending = c, map[string]*change{}
	} else {
		q.last.next = c
	}
	q.last, q.pending[c.key] = c, c
	q.length++
	q.bytes += changeBytes + int64(len(key))
	return c
}

func (q *queue) markRemoval(c *change) {
	if !c.removal {
		c.removal = true
		q.removals++
	}
}

// join puts a pending change into the group of a unit.
func (q *queue) join(c *change, unit keyspace.Unit) {
	open, ok := q.units[unit.Writer]
	if !ok || open.began != unit.Began {
		if q.units == nil {
			q.units = map[any]openUnit{}
		}
		open = openUnit{unit.Began, new(group)}
		q.units[unit.Writer] = open
	}
	if c.group != nil {
		merge(c.group, open.group)
		return
	}
	c.group = open.group.root()
	c.group.members = append(c.group.members, c)
}

// take marks a change as copied, and returns changes that must be published with it. The caller holds
// its slot. Every unit that wrote the key has therefore ended, and all its changes are in the group.
func (q *queue) take(c *change) (companions []*change) {
	c.taken = true
	delete(q.pending, c.key)
	if c.group != nil {
		g := c.group.root()
		companions, g.members = g.members, nil
	}
	return companions
}

// remove forgets a change that is published.
func (q *queue) remove(c *change) {
	if c.prev == nil {
		q.first = c.next
	} else {
		c.prev.next = c.next
	}
	if c.next == nil {
		q.last = c.prev
	} else {
		c.next.prev = c.prev
	}
	c.prev, c.next = nil, nil
	q.bytes -= changeBytes + int64(len(c.key))
	if c.removal {
		q.removals--
	}
	if q.length--; q.length == 0 {
		q.clear()
	}
}

func (q *queue) clear() { *q = queue{seq: q.seq} }

// passed reports whether all changes up to seq are published.
func (q *queue) passed(seq uint64) bool { return q.first == nil || q.first.seq > seq }
