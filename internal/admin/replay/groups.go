package replay

import (
	"bytes"

	"github.com/zeebo/xxh3"

	"clusternode/slots"
)

// A unit is the keys of a slot whose hashes have the same last bits, in all databases. MOVE and SWAPDB therefore keep a
// key in its unit.
type unit uint32

const (
	unitsPerSlot = 32
	// functionsUnit stands for the function libraries.
	functionsUnit unit = slots.Count * unitsPerSlot
	// everyUnit marks a command that each batch needs, such as FLUSHDB.
	everyUnit = functionsUnit + 1

	usedBits = 1 << 25
)

// keyID locates a key in groups.
type keyID struct {
	slot   slots.Slot
	hash   uint64
	spread bool // its slot may have far more keys than others
}

func identify(p slots.Pinning, db int, key []byte) keyID {
	return keyID{p.Of(db, key), xxh3.Hash(key), p > 0 || p.Pins(db) || bytes.IndexByte(key, '{') >= 0}
}

func (k keyID) unit() unit { return unit(k.slot)*unitsPerSlot + unit(k.hash%unitsPerSlot) }

// bit keeps the keys of an ordinary slot together. A snapshot is ordered by slot, so that saves a cache miss per key.
func (k keyID) bit() uint64 {
	const perSlot = usedBits / slots.Count
	if k.spread {
		return k.hash / unitsPerSlot % usedBits
	}
	return uint64(k.slot)*perSlot + k.hash/unitsPerSlot%perSlot
}

// groups records which keys a stream uses, and which units must be replayed together. Its size is constant. A hash
// collision only makes a key take part in the replay needlessly.
type groups struct {
	used    [usedBits / 8]byte
	whole   slots.Set       // slots of which any key may be used
	joined  bool            // parents has an entry
	all     bool            // all slots are one group
	parents [everyUnit]unit // a union-find forest; an entry is the parent plus 1, or 0 for a root
}

func (g *groups) use(k keyID) { g.used[k.bit()/8] |= 1 << (k.bit() % 8) }

func (g *groups) uses(k keyID) bool {
	return g.all || g.whole.Has(k.slot) || g.used[k.bit()/8]&(1<<(k.bit()%8)) != 0
}

// useSlot makes all keys of a slot one group.
func (g *groups) useSlot(s slots.Slot) {
	g.whole.Add(s)
	first := unit(s) * unitsPerSlot
	for i := range unit(unitsPerSlot) {
		g.join(first, first+i)
	}
}

func (g *groups) join(a, b unit) {
	if a, b = g.root(a), g.root(b); a != b {
		g.parents[max(a, b)] = min(a, b) + 1
		g.joined = true
	}
}

// flatten makes root read-only, and so safe for concurrent use.
func (g *groups) flatten() {
	for u := unit(0); g.joined && u < everyUnit; u++ {
		if g.parents[u] != 0 {
			g.parents[u] = g.root(u) + 1
		}
	}
}

// root returns the unit that represents the group of u.
func (g *groups) root(u unit) unit {
	if g.all {
		return 0
	}
	for g.joined && g.parents[u] != 0 {
		if grandparent := g.parents[g.parents[u]-1]; grandparent != 0 {
			g.parents[u] = grandparent
		}
		u = g.parents[u] - 1
	}
	return u
}
