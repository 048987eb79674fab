package keyspace

import (
	"clusternode/object"
	"clusternode/slots"
)

// Guest is a handle for building a large value in its key's arena before the key exists. Storing
// the value then copies only the roots of its trees. The builder needs no slot lock. It must have
// entered the keyspace (Executor.Enter) for each step, and may leave between steps. If the database
// is flushed meanwhile, its memory is kept until every Guest has been released with Go.
type Guest struct{ p *Part }

// Invite lets somebody make a value for a key of slot s. The caller has entered.
func (ks *Keyspace) Invite(db int, s slots.Slot) Guest {
	p := ks.Part(db, s)
	p.db.guests.Add(1)
	return Guest{p}
}

// Space is where the value's trees go.
func (g Guest) Space() *object.Space { return g.p.space }

// Discard frees the trees of a value that gets no key, as DiscardTrees.
func (g Guest) Discard(t Type, enc Encoding, value []byte) { g.p.DiscardTrees(t, enc, value) }

// Go ends the visit. The caller has entered.
func (g Guest) Go() {
	if d := g.p.db; d.guests.Add(-1) == 0 && d.abandoned {
		d.ks.house.discardDB(d)
	}
}

// DiscardTrees frees the trees of a value that is in no entry, in the background if they
// are many.
func (p *Part) DiscardTrees(t Type, enc Encoding, value []byte) {
	p.discard(*object.Detach(p.space, t, enc, value))
}
