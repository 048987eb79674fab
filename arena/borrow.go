package arena

import "unsafe"

// A page costs at least one system page of memory, for each size class that an arena uses. An arena
// that may stay nearly empty therefore borrows its first blocks from an arena that the pool's
// arenas share, the lender. Such a block has an index of its own, like a large block.

const (
	// maxBorrows is the number of allocations after which an arena uses only its own pages, so that
	// busy arenas do not contend for the lender.
	maxBorrows = 64
	// maxBorrowed is the longest block that is borrowed. The lender is never evacuated.
	maxBorrowed = 2 << 10
)

// noClasses serves arenas that have no page. It is never written.
var noClasses [numClasses]class

// NewSmall is New for an arena that may never hold more than a few blocks.
func NewSmall(pool *Pool) *Arena {
	return &Arena{pool: pool, summed: pool.Summing(), classes: &noClasses, borrows: maxBorrows}
}

// borrow allocates a block of class c in the lender. a.mu is held.
func (a *Arena) borrow(c uint8, kind Kind) (Ref, unsafe.Pointer, error) {
	i, err := a.index()
	if err != nil {
		return 0, nil, err
	}
	size := classSize[c]
	r, p, err := a.pool.lender.Alloc(int(size), Entry)
	if err != nil {
		a.dropIndex(i)
		return 0, nil, err
	}
	a.borrows--
	a.pages[i], a.addrs[i] = page{class: borrowedClass, live: 1, next: uint32(r), prev: uint32(size)}, p
	a.add(&a.held, int64(size))
	a.count(kind, int64(size))
	return Ref(i << unitBits), p, nil
}

// freeBorrowed returns a block to the lender. a.mu is held.
func (a *Arena) freeBorrowed(i uint32, kind Kind) int {
	n := a.pool.lender.Free(Ref(a.pages[i].next), Entry)
	a.add(&a.held, -int64(n))
	a.count(kind, -int64(n))
	a.dropIndex(i)
	return n
}
