package slots

import "math"

// Outside a cluster, clients never see slots. They only divide the keys among locks and hash tables, so a node may
// fold several slots into one. A folding is a Pinning that is far below 0, and has a mask in its low bits.
const (
	firstFolding Pinning = math.MinInt32
	lastFolding          = firstFolding + Count - 1
)

// Folded returns a Pinning that pins no ordinary database, and puts all keys into the first n slots. It panics
// unless n is a power of two up to Count. Such slots mean nothing to another process, and must not be stored or sent.
func Folded(n int) Pinning {
	if n < 1 || n > Count || n&(n-1) != 0 {
		panic("slots: a folding must be a power of two up to Count")
	}
	return firstFolding + Pinning(n-1)
}

// Slots returns the number of slots that a database can use unless it is pinned.
func (p Pinning) Slots() int {
	if p <= lastFolding {
		return int(p&(Count-1)) + 1
	}
	return Count
}

// Fold returns the slot that holds the keys of hash slot s.
func (p Pinning) Fold(s Slot) Slot { return s & Slot(p.Slots()-1) }
