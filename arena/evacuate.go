package arena

import "unsafe"

// Evacuation empties sparse pages. It has three steps for each arena:
//
//   - BeginEvacuation picks the pages whose blocks fit into the gaps of the
//     others of their class; no new block is put into them.
//   - The owner walks over its references and calls Move for those that
//     Leaving reports. A page that is empty goes to the pool at once.
//   - EndEvacuation takes up again the pages that did not get empty.
//
// To empty shared pages, the owner does this for all arenas from NewShared, between the pool's
// BeginEvacuation and EndEvacuation.
//
// All these methods belong to one goroutine, the evacuator. Blocks are
// allocated and freed meanwhile as always.

// An arena is worth a walk if that frees this part of its memory.
const gainShare = 32

type bitset []uint64

func newBitset(n int) bitset       { return make(bitset, (n+63)/64) }
func (b bitset) set(i uint32)      { b[i/64] |= 1 << (i % 64) }
func (b bitset) has(i uint32) bool { return int(i/64) < len(b) && b[i/64]>>(i%64)&1 != 0 }

// BeginEvacuation picks the shared pages to empty, and returns how many bytes that will free. It
// picks none if that would be less than minFree.
func (p *Pool) BeginEvacuation(minFree int64) (gain int64) {
	all := p.movable()
	for c := range all {
		gain += all[c].beginEvacuation(uint8(c))
	}
	if gain < minFree {
		p.EndEvacuation()
		return 0
	}
	return gain
}

// EndEvacuation ends what Pool.BeginEvacuation began.
func (p *Pool) EndEvacuation() {
	all := p.movable()
	for c := range all {
		all[c].endEvacuation()
	}
}

func (l *lender) beginEvacuation(c uint8) (gain int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range l.sparsePages(nil, &l.class, c, 0) {
		if l.leaving == nil {
			l.leaving = newBitset(len(l.pages))
		}
		l.leaving.set(n)
		l.closePage(&l.class, n)
		gain += l.pages[n].bytes()
	}
	return gain
}

func (l *lender) endEvacuation() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n := range uint32(len(l.leaving) * 64) {
		if l.leaving.has(n) {
			l.reopenPage(&l.class, n)
		}
	}
	l.leaving = nil
}

// BeginEvacuation picks the blocks to move and returns about how many bytes that will free. It
// returns 0 if that is less than minFree or a small part of the arena, unless the arena has blocks
// in shared pages that are being emptied.
func (a *Arena) BeginEvacuation(minFree int64) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	var sparse []uint32
	for c := range uint8(numClasses) {
		if cl := &a.classes[c]; cl.room != 0 {
			sparse = a.sparsePages(sparse, cl, c, int(a.mayBorrow(c)))
		}
	}
	var gain int64
	for _, n := range sparse {
		gain += a.pages[n].bytes()
	}
	worthwhile := max(minFree, a.held/gainShare)
	gain += a.pickHighRows(worthwhile) + a.pickBorrowed()
	if a.leaving == nil && gain < worthwhile {
		return 0
	}
	for _, n := range sparse {
		a.pick(a.pages[n].index)
	}
	return gain
}

// pickBorrowed picks the blocks in shared pages that are being emptied, and returns their bytes.
func (a *Arena) pickBorrowed() (gain int64) {
	for i, w := range a.rows {
		if w.use() == rowBorrowed && a.lenders[w.class()].leaving.has(w.number()) {
			a.pick(uint32(i))
			gain += int64(classSize[w.class()])
		}
	}
	return gain
}

// pickHighRows picks the rows that keep a mostly free table from shrinking, and returns the bytes
// by which it will shrink.
func (a *Arena) pickHighRows(minFree int64) (gain int64) {
	keep := int(a.rowsToKeep())
	if len(a.rows) < 2*keep {
		return 0
	}
	a.relistRows()
	end := len(a.rows)
	for end > keep && a.rows[end-1].use() != rowLarge { // large blocks keep their references
		end--
	}
	gain = int64(len(a.rows)-end) * rowBytes
	if len(a.rows) < 2*end || gain < minFree {
		return 0
	}
	for i := end; i < len(a.rows); i++ {
		if a.rows[i].use() != rowFree {
			a.pick(uint32(i))
		}
	}
	return gain
}

// pick marks the page or the borrowed block at an index as leaving.
func (a *Arena) pick(i uint32) {
	if a.leaving == nil {
		a.leaving = newBitset(len(a.rows))
	}
	a.leaving.set(i)
	a.rows[i] |= rowLeaving
	if w := a.rows[i]; w.use() == rowPage {
		a.closePage(&a.classes[w.class()], w.number())
	}
}

// Evacuating reports whether pages were picked and EndEvacuation has not come.
func (a *Arena) Evacuating() bool { return a.leaving != nil }

// Leaving reports whether the block ought to be moved. It takes no lock.
func (a *Arena) Leaving(r Ref) bool { return a.leaving.has(uint32(r >> unitBits)) }

// Move copies a block that is leaving elsewhere and frees it; the owner
// replaces every r by the new reference before anybody else looks. It reports
// false if there is no need, or no memory: the block stays.
func (a *Arena) Move(r Ref) (Ref, unsafe.Pointer, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := a.rows[r>>unitBits]
	if w&rowLeaving == 0 {
		return r, nil, false
	}
	c, alloc := w.class(), a.allocSmall
	if w.use() == rowBorrowed && a.classes[c].room == 0 {
		alloc = a.borrow // even at the limit, because the old block is returned
	}
	to, p, err := alloc(c)
	if err != nil {
		return r, nil, false
	}
	copy(unsafe.Slice((*byte)(p), classSize[c]), unsafe.Slice((*byte)(a.At(r)), classSize[c]))
	a.freeSmall(r, w)
	return to, p, true
}

// EndEvacuation ends what BeginEvacuation began.
func (a *Arena) EndEvacuation() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i, w := range a.rows {
		if w&rowLeaving == 0 {
			continue
		}
		a.rows[i] &^= rowLeaving
		if w.use() == rowPage {
			a.reopenPage(&a.classes[w.class()], w.number())
		}
	}
	a.relistRows()
	a.leaving = nil
}
