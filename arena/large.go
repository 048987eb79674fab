package arena

import (
	"sync/atomic"
	"unsafe"
)

// Zeroed reports whether a block of size bytes from Alloc is all zero: it is a
// mapping fresh from the system.
func Zeroed(size int) bool { return granules(size) > maxRunGrains }

// AllocDirty is Alloc for a caller that does not rely on Zeroed. It is faster for large blocks,
// because it can reuse a free mapping.
func (a *Arena) AllocDirty(size int, kind Kind) (Ref, unsafe.Pointer, error) {
	if size > maxSmall {
		return a.allocLarge(size, kind, false)
	}
	return a.Alloc(size, kind)
}

func (a *Arena) allocLarge(size int, kind Kind, fresh bool) (Ref, unsafe.Pointer, error) {
	n := granules(size)
	if n > 1<<31 {
		return 0, nil, ErrFull
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.hasIndex() {
		return 0, nil, ErrFull
	}
	s, err := a.pool.large(n, fresh)
	if err != nil {
		return 0, nil, err
	}
	number := a.describe(page{span: s, granules: uint32(n)})
	i := a.addRow(makeRow(rowLarge, 0, number), s.p)
	a.pages[number].index = i
	a.add(&a.held, int64(n)*granule)
	a.count(kind, int64(n)*granule)
	return Ref(i << unitBits), s.p, nil
}

func (a *Arena) freeLarge(number uint32, kind Kind) int {
	pg := &a.pages[number]
	size := int(pg.bytes())
	a.count(kind, -int64(size))
	if a.pool.poison {
		fillPoison(pg.p, min(size, 4*pageBytes))
	}
	a.dropOwnPage(number)
	return size
}

// Stats are bytes.
type Stats struct {
	Entries, Tables int64 // of live blocks
	Held            int64 // pages, large blocks and borrowed blocks
}

// Stats returns the sums as of now. It takes no lock.
func (a *Arena) Stats() Stats {
	return Stats{Entries: atomic.LoadInt64(&a.used[Entry]), Tables: atomic.LoadInt64(&a.used[Table]), Held: atomic.LoadInt64(&a.held)}
}

// Release gives all pages and large blocks back to the pool, step by step so
// that the pool stays usable. Nobody may use the arena or its blocks any more.
func (a *Arena) Release() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for i, w := range a.rows {
		switch w.use() {
		case rowBorrowed:
			a.freeBorrowed(uint32(i))
		case rowPage, rowLarge:
			if pg := &a.pages[w.number()]; a.pool.poison {
				fillPoison(pg.p, int(pg.bytes()))
			}
			a.dropOwnPage(w.number())
		}
	}
	a.count(Entry, -a.used[Entry])
	a.count(Table, -a.used[Table])
	a.rows, a.addrs, a.idle = nil, nil, 0
	a.pages, a.unused, a.blocks = nil, 0, 0
	a.classes = &noClasses
	a.leaving = nil
}
