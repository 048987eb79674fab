package arena

import "unsafe"

// page describes a page or a large block.
type page struct {
	span
	granules   uint32
	index      uint32 // in the table of its arena; 0 in a lender
	next, prev uint32 // in the class's list of pages with room; next also links unused descriptors
	blocks     uint16 // that fit
	live       uint16 // blocks
	free       uint16 // first of the freed blocks, in units, linked by their first two bytes
	bump       uint16 // where the part that was never used begins, in units
	leaving    bool   // the page is being evacuated, and is in no list
}

const noBlock = 1<<16 - 1

func (pg *page) bytes() int64 { return int64(pg.granules) * granule }

// class is the pages of one size class in an arena or a lender.
type class struct {
	room     uint32 // head of the list of pages with room; the first one is in use
	borrowed int32  // blocks
	live     uint32 // blocks in pages
}

// pageSet holds the pages of an arena or a lender, whose lock guards it.
type pageSet struct {
	pool   *Pool  // constant
	pages  []page // by number; 0 is none
	unused uint32 // head of the list of unused descriptors
}

// describe stores the descriptor of a page and returns its number.
func (s *pageSet) describe(pg page) uint32 {
	n := s.unused
	if n != 0 {
		s.unused = s.pages[n].next
	} else {
		n = uint32(max(len(s.pages), 1))
		s.pages = lengthen(s.pages, int(n)+1)
	}
	s.pages[n] = pg
	return n
}

// lengthen extends a slice to n elements. Unlike append, it grows all but short slices by only a quarter.
func lengthen[T any](s []T, n int) []T {
	if n > cap(s) {
		s = append(make([]T, 0, n+max(n/4, min(n+2, 64))), s...)
	}
	return s[:n]
}

// addPage takes a page for class c from the pool, and returns its number.
func (s *pageSet) addPage(cl *class, c uint8, granules int) (uint32, error) {
	if s.unused == 0 && len(s.pages) > maxPageNumber {
		return 0, ErrFull
	}
	at, err := s.pool.large(granules, false)
	if err != nil {
		return 0, err
	}
	n := s.describe(page{span: at, granules: uint32(granules), blocks: uint16(granules * granule / int(classSize[c])), free: noBlock})
	s.link(cl, n)
	return n, nil
}

// dropPage returns a page that is in no list, or a large block, to the pool.
func (s *pageSet) dropPage(n uint32) {
	pg := &s.pages[n]
	s.pool.free(pg.span, int(pg.granules))
	*pg = page{next: s.unused}
	s.unused = n
}

// take takes a block from the page cl.room, and returns its offset in units and its address.
func (s *pageSet) take(cl *class, c uint8) (at uint16, p unsafe.Pointer) {
	pg := &s.pages[cl.room]
	if pg.free != noBlock {
		at = pg.free
		p = unsafe.Add(pg.p, uintptr(at)*unit)
		pg.free = *(*uint16)(p)
		if s.pool.poison {
			checkPoison(p, int(classSize[c]))
		}
	} else {
		at = pg.bump
		p = unsafe.Add(pg.p, uintptr(at)*unit)
		pg.bump += uint16(classSize[c] / unit)
	}
	pg.live++
	cl.live++
	if pg.live == pg.blocks {
		s.unlink(cl, cl.room)
	}
	return at, p
}

// give puts the block at p back into page n. If the page is then empty, the caller must drop it.
func (s *pageSet) give(cl *class, c uint8, n uint32, p unsafe.Pointer) (empty bool) {
	pg := &s.pages[n]
	if s.pool.poison {
		fillPoison(p, int(classSize[c]))
	}
	*(*uint16)(p) = pg.free
	pg.free = uint16((uintptr(p) - uintptr(pg.p)) / unit)
	if pg.live == pg.blocks && !pg.leaving {
		s.link(cl, n)
	}
	pg.live--
	cl.live--
	if pg.live == 0 && !pg.leaving {
		s.unlink(cl, n)
	}
	return pg.live == 0
}

// link puts a page in front of those with room.
func (s *pageSet) link(cl *class, n uint32) {
	pg := &s.pages[n]
	pg.prev, pg.next = 0, cl.room
	if cl.room != 0 {
		s.pages[cl.room].prev = n
	}
	cl.room = n
}

func (s *pageSet) unlink(cl *class, n uint32) {
	pg := &s.pages[n]
	if pg.prev != 0 {
		s.pages[pg.prev].next = pg.next
	} else {
		cl.room = pg.next
	}
	if pg.next != 0 {
		s.pages[pg.next].prev = pg.prev
	}
	pg.prev, pg.next = 0, 0
}
