package keyspace

import (
	"slices"

	"clusternode/internal/datatype"
	"clusternode/slots"
)

// An Observer is told of every change of one database, whatever its cause, so that it can maintain
// an index. Commands may omit changes of content that no index covers. An observer belongs to the
// database's number, and stays when the data is flushed or swapped.
//
// Its methods are called with the slot locked or under the gate, perhaps in the middle of a change.
// They must not wait or use the keyspace, and must copy a key that they keep. To see the result,
// an observer locks the slot later.
type Observer interface {
	// Changed reports that a key was created, modified or deleted. It returns nil, unless the writer
	// should slow down.
	Changed(Change) Backlog
	// Removed reports that a value of type t is deleted, expires, is evicted, or is overwritten by
	// another type. If a command does that, Changed follows.
	Removed(s slots.Slot, key []byte, t Type)
	// Cleared reports that all keys of a slot are removed.
	Cleared(s slots.Slot)
	// Replaced reports that the whole database is flushed, swapped or loaded.
	Replaced()
}

// Change describes a changed key to an Observer.
type Change struct {
	Key  []byte
	Unit Unit
	// Command has made the change. It is valid during the call, and zero if there is another cause.
	Command Command
	part    *Part
	hash    uint64
}

// Command is the name of a command in lower case, and its arguments including the name.
type Command struct {
	Name string
	Args [][]byte
}

// Slot is the key's slot.
func (c Change) Slot() slots.Slot { return c.part.slot }

// HasType reports whether the key now has a value of type t.
func (c Change) HasType(t Type) bool {
	e := c.part.Find(c.hash, c.Key)
	return e.Exists() && e.Type() == t
}

// Value returns the key's new value if it has the registered type t. It is valid during the call.
func (c Change) Value(t *datatype.Type) (datatype.Value, bool) {
	return c.part.ValueOf(c.part.Find(c.hash, c.Key), t)
}

// Unit identifies changes that are atomic together, such as those of a transaction. Consecutive
// units of a writer may be equal. The zero Unit marks a change that stands alone.
type Unit struct {
	Writer any // a pointer that identifies the writer, which runs one unit at a time
	Began  int64
}

// A Backlog is closed when an Observer has caught up. Nobody may wait for it inside the keyspace.
type Backlog <-chan struct{}

// Observe adds an observer to a database. It never waits, and needs no lock. A write that is under
// way is either reported, or visible to whoever locks its slot afterwards.
func (ks *Keyspace) Observe(db int, o Observer) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if ks.observers == nil {
		ks.observers = map[int][]Observer{}
	}
	ks.observers[db] = append(slices.Clip(ks.observers[db]), o)
	ks.attachObserversLocked(db)
}

// Unobserve ends Observe. Writes that are under way may still be reported.
func (ks *Keyspace) Unobserve(db int, o Observer) {
	ks.mu.Lock()
	defer ks.mu.Unlock()
	if rest := slices.DeleteFunc(slices.Clone(ks.observers[db]), func(other Observer) bool { return other == o }); len(rest) > 0 {
		ks.observers[db] = rest
	} else {
		delete(ks.observers, db)
	}
	ks.attachObserversLocked(db)
}

func (ks *Keyspace) attachObserversLocked(db int) {
	ks.dbs.get(db).setObservers(ks.observers[db])
}

// setObservers accepts a nil database.
func (d *database) setObservers(list []Observer) {
	switch {
	case d == nil:
	case len(list) == 0:
		d.observers.p.Store(nil)
	default:
		d.observers.p.Store(&list)
	}
}

// Observed reports whether the partition's database has an observer.
func (p *Part) Observed() bool { return p.db.observers.p.Load() != nil }

// Report tells the observers that a key has changed. Call it after the change, beside Changed.
// Removals are reported without it.
func (p *Part) Report(hash uint64, key []byte, unit Unit) (backlog Backlog) {
	return p.ReportCommand(hash, key, unit, Command{})
}

// ReportCommand is Report for the change that a command has made.
func (p *Part) ReportCommand(hash uint64, key []byte, unit Unit, command Command) (backlog Backlog) {
	for _, o := range p.db.observers.load() {
		if b := o.Changed(Change{Key: key, Unit: unit, Command: command, part: p, hash: hash}); b != nil {
			backlog = b
		}
	}
	return backlog
}

func (p *Part) reportRemoval(e Entry) {
	for _, o := range p.db.observers.load() {
		o.Removed(p.slot, e.Key(), e.Type())
	}
}

func (p *Part) reportClearing() {
	pinned := p.db.ks.pinning.Pins(p.db.index)
	for _, o := range p.db.observers.load() {
		if pinned {
			o.Replaced()
		} else {
			o.Cleared(p.slot)
		}
	}
}

func reportReplacement(observers []Observer) {
	for _, o := range observers {
		o.Replaced()
	}
}

// UsedSlots returns the slots in which a database has keys, including hidden ones. It needs no lock.
func (ks *Keyspace) UsedSlots(db int) *slots.Set {
	used := new(slots.Set)
	if d := ks.dbs.get(db); d != nil {
		for i := d.nonEmpty.next(0); i < slots.Count; i = d.nonEmpty.next(i + 1) {
			used.Add(slots.Slot(i))
		}
	}
	return used
}

// ExistingPart is like Part, but returns nil instead of creating the partition.
func (ks *Keyspace) ExistingPart(db int, s slots.Slot) *Part {
	if d := ks.dbs.get(db); d != nil {
		return d.existing(s)
	}
	return nil
}
