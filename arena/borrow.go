package arena

import (
	"sync"
	"unsafe"
)

// If each arena had a partly used page for each size class, the waste would grow with the number of
// arenas. An arena therefore borrows blocks from pages that all arenas share, and adds a page of its
// own only while it has borrowed many blocks of that class. Gaps in its own pages are filled first,
// so they stay full while the number of borrowed blocks follows the demand.
//
// A borrowed block has its own row in the arena's table. Lookups thus need no special case, and
// Release finds the block.

const (
	// minBorrows is the number of blocks that an arena may borrow in any class.
	minBorrows = 128
	// lenderGrains is the usual size of a lender's page. Small pages become empty more often.
	lenderGrains = 4

	// A class of up to maxCommon bytes is common in an arena if it has minCommon blocks, and one in
	// commonShare of all.
	maxCommon   = 2 << 10
	minCommon   = 8
	commonShare = 6
)

// borrowLimit returns the number of borrowed blocks at which a class can afford its smallest page.
func borrowLimit(c uint8) int32 {
	return max(minBorrows, int32(pageFor(c, 0, 0))*granule/max(wastePerBlock, classSize[c]/wasteShare))
}

// lender has the shared pages of one size class.
type lender struct {
	mu sync.Mutex
	pageSet
	class   class
	leaving bitset  // page numbers; belongs to the evacuator
	first   [8]page // the initial storage of pages
}

// lenders has a lender for each size class.
type lenders [numClasses]lender

func newLenders(pool *Pool) *lenders {
	all := new(lenders)
	for c := range all {
		all[c].pageSet = pageSet{pool: pool, pages: all[c].first[:0]}
	}
	return all
}

// NewShared is New for one of many arenas of a pool, which share pages. The owner must evacuate
// all these arenas together; see Pool.BeginEvacuation.
func NewShared(pool *Pool) *Arena { return newArena(pool, pool.movable()) }

// NewSmall is NewShared for an arena that is never evacuated. Such arenas share pages only with
// each other.
func NewSmall(pool *Pool) *Arena { return newArena(pool, pool.fixed()) }

// PreferOwnPages makes a new arena borrow no blocks of its few most common sizes. That saves rows
// and shared locks if its data is uniform. It costs some partly used pages, so it suits only a fixed
// number of arenas.
func (a *Arena) PreferOwnPages() {
	a.eager = true
	a.needClasses()
}

func (a *Arena) isCommon(c uint8) bool {
	n := a.classes[c].live + uint32(a.classes[c].borrowed)
	return classSize[c] <= maxCommon && n >= max(minCommon, a.blocks/commonShare)
}

// lend returns a block and the number of its page.
func (l *lender) lend(c uint8) (uint32, unsafe.Pointer, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.class.room == 0 {
		if _, err := l.addPage(&l.class, c, pageFor(c, int64(l.class.live), lenderGrains)); err != nil {
			return 0, nil, err
		}
	}
	n := l.class.room
	_, p := l.take(&l.class, c)
	return n, p, nil
}

func (l *lender) takeBack(w row, p unsafe.Pointer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.give(&l.class, w.class(), w.number(), p) {
		l.dropPage(w.number())
	}
}

// mayBorrow returns how many more blocks of class c the arena should borrow.
func (a *Arena) mayBorrow(c uint8) int32 {
	if a.lenders == nil || a.eager && a.isCommon(c) {
		return 0
	}
	return max(classBorrows[c]-a.classes[c].borrowed, 0)
}

// noClasses serves arenas that are too small to need pages. It is never written.
var noClasses [numClasses]class

// needClasses makes a.classes writable.
func (a *Arena) needClasses() {
	if a.classes != &noClasses {
		return
	}
	a.classes = new([numClasses]class)
	for _, w := range a.rows {
		if w.use() == rowBorrowed {
			a.classes[w.class()].borrowed++
		}
	}
}

// borrow allocates a block of class c in its lender. a.mu is held.
func (a *Arena) borrow(c uint8) (Ref, unsafe.Pointer, error) {
	if !a.hasIndex() {
		return 0, nil, ErrFull
	}
	n, p, err := a.lenders[c].lend(c)
	if err != nil {
		return 0, nil, err
	}
	if a.indexes >= 2*minBorrows {
		a.needClasses()
	}
	a.countBorrowed(c, 1)
	return Ref(a.addRow(makeRow(rowBorrowed, c, n), p) << unitBits), p, nil
}

// freeBorrowed returns the block at an index to its lender. a.mu is held.
func (a *Arena) freeBorrowed(i uint32) {
	w := a.rows[i]
	a.lenders[w.class()].takeBack(w, a.At(Ref(i<<unitBits)))
	a.countBorrowed(w.class(), -1)
	a.dropRow(i)
}

func (a *Arena) countBorrowed(c uint8, n int32) {
	a.add(&a.held, int64(n*classSize[c]))
	if a.classes != &noClasses {
		a.classes[c].borrowed += n
	}
}
