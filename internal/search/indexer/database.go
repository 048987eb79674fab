package indexer

import (
	"slices"
	"sync/atomic"

	"clusternode/keyspace"
	"clusternode/slots"
)

// database passes the changes of one database to its indexes. It implements keyspace.Observer.
type database struct {
	indexes map[string]*liveIndex // guarded by Indexer.mu
	routes  atomic.Pointer[routes]
}

// routes finds the indexes of a key with one lookup for each length of a prefix. It is immutable.
type routes struct {
	all      []*liveIndex
	lengths  []int // ascending
	byPrefix map[string][]*liveIndex
}

// updateRoutes must follow each change of indexes.
func (d *database) updateRoutes() {
	r := &routes{byPrefix: make(map[string][]*liveIndex, len(d.indexes))}
	for _, l := range d.indexes {
		r.all = append(r.all, l)
		for _, prefix := range l.def.Prefixes {
			r.byPrefix[prefix] = append(r.byPrefix[prefix], l)
			r.lengths = append(r.lengths, len(prefix))
		}
	}
	slices.Sort(r.lengths)
	r.lengths = slices.Compact(r.lengths)
	d.routes.Store(r)
}

func (r *routes) each(key []byte, visit func(*liveIndex)) {
	for _, n := range r.lengths {
		if n > len(key) {
			return
		}
		for _, l := range r.byPrefix[string(key[:n])] {
			visit(l)
		}
	}
}

func (d *database) Changed(c keyspace.Change) (backlog keyspace.Backlog) {
	d.routes.Load().each(c.Key, func(l *liveIndex) {
		s := l.source.Load()
		if b := l.changed(c, c.HasType(s.Type()), s.ChangedBy(c.Command.Name, c.Command.Args, c.Key)); b != nil {
			backlog = b
		}
	})
	return backlog
}

func (d *database) Removed(slot slots.Slot, key []byte, t keyspace.Type) {
	d.routes.Load().each(key, func(l *liveIndex) {
		if t == l.source.Load().Type() {
			l.removed(slot, key)
		}
	})
}

func (d *database) Cleared(slot slots.Slot) {
	for _, l := range d.routes.Load().all {
		l.cleared(slot)
	}
}

func (d *database) Replaced() {
	for _, l := range d.routes.Load().all {
		l.replaced()
	}
}
