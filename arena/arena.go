package arena

import (
	"sync"
	"sync/atomic"
	"unsafe"
)

// Ref names a block of one arena; 0 is none. It is the index of the block's
// page and, in units of 8 bytes, its place in that.
type Ref uint32

const (
	unitBits   = 13 // 64 KiB / 8
	unitMask   = 1<<unitBits - 1
	maxIndexes = 1 << (32 - unitBits)
)

// Kind is what a block is accounted as.
type Kind uint8

// The kinds of blocks.
const (
	Entry Kind = iota // a key with its value
	Table             // what finds entries
	numKinds
)

// Arena hands out blocks.
type Arena struct {
	// table has the address of every page by its index. It is replaced when its length
	// changes; who holds a live reference finds its page in the old one too.
	table unsafe.Pointer // *[n]unsafe.Pointer, atomic

	lenders *lenders // constant; nil if the arena does not borrow

	// mu guards all fields below. These two rarely change, so they may share the cache line
	// of table, which every lookup reads.
	rows []row // by index; 0 is none
	// addrs is what table points to. The pool keeps the memory alive, so the garbage collector need not scan it.
	addrs []uintptr

	// Every allocation writes this cache line.
	mu      sync.Mutex
	used    [numKinds]int64 // bytes of live blocks, atomic
	summed  bool            // they are part of pool.sum
	retired bool            // they never are again
	eager   bool            // see PreferOwnPages
	idle    uint32          // head of the list of free indexes
	account *atomic.Int64   // see ChargeTo; may be nil
	classes *[numClasses]class
	held    int64  // bytes of pages, large blocks and borrowed blocks, atomic
	indexes uint32 // in use
	blocks  uint32 // live ones that are not large

	pageSet
	leaving bitset // indexes; see evacuate.go
}

// New makes an empty arena that shares no pages with others.
func New(pool *Pool) *Arena { return newArena(pool, nil) }

func newArena(pool *Pool, from *lenders) *Arena {
	return &Arena{pageSet: pageSet{pool: pool}, lenders: from, summed: pool.Summing(), classes: &noClasses}
}

// At is the address of a block. It needs no lock.
func (a *Arena) At(r Ref) unsafe.Pointer {
	t := atomic.LoadPointer(&a.table)
	p := *(*unsafe.Pointer)(unsafe.Add(t, uintptr(r>>unitBits)*unsafe.Sizeof(t)))
	return unsafe.Add(p, uintptr(r&unitMask)*unit)
}

// Alloc makes a block of size bytes or more (see BlockSize), 8-byte aligned,
// 64-byte aligned if the size is a multiple of 64 up to 512. Its
// content is undefined; see Zeroed.
func (a *Arena) Alloc(size int, kind Kind) (Ref, unsafe.Pointer, error) {
	if size > maxSmall {
		return a.allocLarge(size, kind, true)
	}
	c := classOf(size)
	a.mu.Lock()
	defer a.mu.Unlock()
	r, p, err := a.allocSmall(c)
	if err == nil {
		a.blocks++
		a.count(kind, int64(classSize[c]))
	}
	return r, p, err
}

// add changes a counter that only the arena's lock holder writes.
func (a *Arena) add(counter *int64, n int64) { atomic.StoreInt64(counter, *counter+n) }

// allocSmall takes a block of class c, without counting it as live.
func (a *Arena) allocSmall(c uint8) (Ref, unsafe.Pointer, error) {
	if a.classes[c].room == 0 {
		if a.mayBorrow(c) > 0 {
			if r, p, err := a.borrow(c); err == nil {
				return r, p, nil
			}
		}
		if err := a.addOwnPage(c); err != nil {
			return 0, nil, err
		}
	}
	cl := &a.classes[c]
	i := a.pages[cl.room].index
	at, p := a.take(cl, c)
	return Ref(i<<unitBits | uint32(at)), p, nil
}

func (a *Arena) addOwnPage(c uint8) error {
	if !a.hasIndex() {
		return ErrFull
	}
	a.needClasses()
	cl := &a.classes[c]
	n, err := a.addPage(cl, c, pageFor(c, int64(cl.live)+int64(cl.borrowed), pageGrains))
	if err != nil {
		return err
	}
	pg := &a.pages[n]
	pg.index = a.addRow(makeRow(rowPage, c, n), pg.p)
	a.add(&a.held, pg.bytes())
	return nil
}

// Free takes a block back and returns its length, bytes.
func (a *Arena) Free(r Ref, kind Kind) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := a.rows[r>>unitBits]
	if w.use() == rowLarge {
		return a.freeLarge(w.number(), kind)
	}
	n := int(classSize[w.class()])
	a.freeSmall(r, w)
	a.blocks--
	a.count(kind, -int64(n))
	return n
}

// freeSmall undoes allocSmall.
func (a *Arena) freeSmall(r Ref, w row) {
	switch w.use() {
	case rowBorrowed:
		a.freeBorrowed(uint32(r >> unitBits))
	case rowPage:
		if a.give(&a.classes[w.class()], w.class(), w.number(), a.At(r)) {
			a.dropOwnPage(w.number())
		}
	default:
		panic("arena: block freed twice")
	}
}

// dropOwnPage returns an empty page or a large block to the pool.
func (a *Arena) dropOwnPage(n uint32) {
	pg := &a.pages[n]
	a.add(&a.held, -pg.bytes())
	a.dropRow(pg.index)
	a.dropPage(n)
}

// Cap is the length of a block, bytes.
func (a *Arena) Cap(r Ref) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	w := a.rows[r>>unitBits]
	if w.use() == rowLarge {
		return int(a.pages[w.number()].bytes())
	}
	return int(classSize[w.class()])
}
