package keyspace

import (
	"maps"
	"slices"
	"sync"

	"clusternode/internal/datatype"
	"clusternode/object"
	"clusternode/slots"
)

// Values of registered types are counted. One with an RDB type code, such as an array, needs a newer RDB version,
// which a snapshot must know before it writes the header. A replica that lacks a type must be refused while it is in use.

// codedCounts has the number of values of each type, for each slot of a shard that has any.
type codedCounts struct {
	mu     sync.Mutex
	byType map[*datatype.Type]map[slots.Slot]int
}

func (c *codedCounts) add(t *datatype.Type, s slots.Slot, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byType == nil {
		c.byType = map[*datatype.Type]map[slots.Slot]int{}
	}
	bySlot := c.byType[t]
	if bySlot == nil {
		bySlot = map[slots.Slot]int{}
		c.byType[t] = bySlot
	}
	if bySlot[s] += n; bySlot[s] == 0 {
		delete(bySlot, s)
	}
}

func (c *codedCounts) forget(s slots.Slot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, bySlot := range c.byType {
		delete(bySlot, s)
	}
}

func (c *codedCounts) any(match func(*datatype.Type) bool) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for t, bySlot := range c.byType {
		if len(bySlot) > 0 && match(t) {
			return true
		}
	}
	return false
}

// countCoded adds n to the count if the entry has such a value.
func (p *Part) countCoded(e Entry, n int) {
	if e.Type() == object.TypeRegistered {
		p.countRegistered(e, n)
	}
}

func (p *Part) countRegistered(e Entry, n int) {
	if t := e.Registered(); t != nil {
		p.db.shard(p.slot).coded.add(t, p.slot, n)
	}
}

// CountRegistered must be called once after Create, as soon as a value of object.TypeRegistered has its type.
func (c *Cell) CountRegistered() { c.p.countCoded(c.e, 1) }

// HasCodedValues reports whether any value has a registered type with an RDB type code.
func (ks *Keyspace) HasCodedValues() bool {
	return ks.hasValues(func(t *datatype.Type) bool { return t.CodeVersion() > 0 })
}

// HasValuesOf reports whether any value has a registered type.
func (ks *Keyspace) HasValuesOf(want *datatype.Type) bool {
	return ks.hasValues(func(t *datatype.Type) bool { return t == want })
}

// SlotsWith lists the slots in which a database has values of a registered type, including hidden
// ones, in no order. It needs no lock.
func (ks *Keyspace) SlotsWith(db int, t *datatype.Type) (list []slots.Slot) {
	if d := ks.dbs.get(db); d != nil {
		for _, sh := range d.allShards() {
			sh.coded.mu.Lock()
			list = slices.AppendSeq(list, maps.Keys(sh.coded.byType[t]))
			sh.coded.mu.Unlock()
		}
	}
	return list
}

// ValueOf returns the value of an entry if it exists and has the registered type t.
func (p *Part) ValueOf(e Entry, t *datatype.Type) (v datatype.Value, ok bool) {
	if !e.Exists() || e.Type() != object.TypeRegistered || e.Registered() != t {
		return v, false
	}
	return datatype.ValueOf(p.space, e.Encoding(), e.Value()), true
}

func (ks *Keyspace) hasValues(match func(*datatype.Type) bool) bool {
	for _, d := range ks.dbs.all() {
		for _, sh := range d.allShards() {
			if sh.coded.any(match) {
				return true
			}
		}
	}
	return false
}
