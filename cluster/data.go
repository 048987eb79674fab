package cluster

import (
	"slices"
	"time"
)

// Data is what a node says of the data that it has.
type Data struct {
	// Offset is how far it is in the stream of replication: what a primary has given
	// out, or a replica has applied; 0 for a replica that has no data yet.
	Offset int64
	// History names the history in which Offset counts: offsets of two histories cannot
	// be compared.
	History uint32
	// Next names the history that the next write to a primary belongs to.
	Next uint32
	// Loading: the data is not there yet.
	Loading bool
	// Silence is for how long a replica has been without its primary's stream. Handshakes do not count.
	Silence time.Duration
	// Synced: the node is a replica that has data of its primary, be it that nothing was
	// ever written there.
	Synced bool
	// Diverged: the replica could not apply a command of its primary. See diverged.go.
	Diverged bool
	// FromPrimary: the stream of the primary that the last view names has reached the
	// node.
	FromPrimary bool
}

// Position is a place in the stream of replication. All data has the zero value.
type Position struct {
	History uint32 // as Data.Next: the replication ID, which a replica takes from its primary when it has synchronized
	Offset  int64
}

// End is where the data ends.
func (d Data) End() Position { return Position{d.Next, d.Offset} }

// Has reports whether the data has every write up to a position. An offset alone does not say so: that of a former primary
// counts writes that reached nobody.
func (d Data) Has(p Position) bool {
	return p == Position{} || d.Next == p.History && d.Offset >= p.Offset
}

// SetData tells the machine what data the node has. That of a replica that came from another
// shard counts for nothing until it is its primary's: nobody must be elected with it.
func (m *Machine) SetData(d Data) {
	m.dataKnown = true
	if m.foreign {
		p := m.nodes[m.self.rec.Primary]
		if m.self.primary() || d.FromPrimary || p != nil && p.history == d.History {
			m.foreign = false
			m.save(true) // if the primary is gone after a restart, nobody else can say so
		} else {
			d.Offset, d.Synced = 0, false
		}
	}
	if m.data.Offset == 0 && d.Offset > 0 && !m.self.primary() { // clients may read here: CLUSTER SLOTS names it from now on
		for _, n := range m.order {
			n.nextPing = m.now
		}
	}
	changed := d.Diverged != m.data.Diverged
	if m.data = d; changed {
		m.divergenceChanged()
	}
	if !m.comeback.on { // in a crash loop, unused replication IDs would push out those that have data
		m.noteHistory(d.Next)
	}
	m.trackValidity()
	m.self.pulse.offset.Store(d.Offset)
}

// maxPast bounds the histories that a node remembers.
const maxPast = 32

// noteHistory remembers the histories that this node's data has gone through: each start and each failover begins a new one.
// A primary that has lost what was not in its dump file knows by them who has more, see return.go. A history is on the disk
// before a write belongs to it after a start, and moments after a failover.
func (m *Machine) noteHistory(id uint32) {
	if id == 0 || len(m.past) > 0 && m.past[len(m.past)-1] == id {
		return
	}
	m.past = append(slices.DeleteFunc(m.past, func(h uint32) bool { return h == id }), id)
	m.past = m.past[max(0, len(m.past)-maxPast):]
	m.save(true)
}

// stage is how late in the life of this node's data a history came; 0: it is none of those that it remembers.
func (m *Machine) stage(history uint32) int { return slices.Index(m.past, history) + 1 }
