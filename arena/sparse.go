package arena

const (
	// maxPick is the number of pages of a class that one evacuation looks at, so that the lock is
	// held for a fraction of a millisecond.
	maxPick = 8192
	// Pages are ranked by how full they are, in this many steps.
	occupancies = 32
	// Pages of this rank and above are too full to be worth moving.
	dense = occupancies * 7 / 8
)

func (pg *page) occupancy() int { return int(pg.live) * occupancies / int(pg.blocks) }

// sparsePages appends the numbers of the pages of a class that should be emptied. These are the
// sparsest ones, as long as their blocks fit into the gaps of the rest or can be borrowed, and
// those that have become too large for the class.
func (s *pageSet) sparsePages(picked []uint32, cl *class, c uint8, mayBorrow int) []uint32 {
	var places [occupancies]int // of the pages of each rank, and then of those to pick
	gaps := mayBorrow
	for n, looked := cl.room, 0; n != 0 && looked < maxPick; n, looked = s.pages[n].next, looked+1 {
		pg := &s.pages[n]
		gaps += int(pg.blocks - pg.live)
		places[pg.occupancy()] += int(pg.blocks)
	}
	clear(places[dense:])
	for rank := range dense {
		places[rank] = min(places[rank], gaps)
		gaps -= places[rank] // the pages' own gaps go, and their blocks fill others
	}
	tooLarge := 2 * pageFor(c, int64(cl.live)+int64(cl.borrowed), pageGrains)
	for n, looked := cl.room, 0; n != 0 && looked < maxPick; n, looked = s.pages[n].next, looked+1 {
		pg := &s.pages[n]
		rank := pg.occupancy()
		oversized := int(pg.granules) > tooLarge && rank < occupancies/2
		if places[rank] >= int(pg.blocks) || oversized {
			places[rank] -= int(pg.blocks)
			picked = append(picked, n)
		}
	}
	return picked
}

// closePage keeps new blocks out of a page.
func (s *pageSet) closePage(cl *class, n uint32) {
	pg := &s.pages[n]
	if !pg.leaving && pg.live < pg.blocks {
		s.unlink(cl, n)
	}
	pg.leaving = true
}

// reopenPage undoes closePage, unless the page has been dropped since.
func (s *pageSet) reopenPage(cl *class, n uint32) {
	pg := &s.pages[n]
	if pg.leaving && pg.live < pg.blocks {
		s.link(cl, n)
	}
	pg.leaving = false
}
