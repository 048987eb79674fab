package keyspace

import "time"

// Gaps in pages cost nothing more while the pages in use stay below their recent peak, and new data
// may fill them. Evacuation is then unhurried. It is urgent if the node takes more and more memory
// although it has gaps, as when the sizes of a cache's values change.

const (
	// A round is worthwhile if the gaps have grown by this part of the memory, and by evacuateMin bytes.
	evacuateGain = 32
	evacuateMin  = 1 << 20

	// Shares of the time between two runs of housekeeping, in percent. The share rises with that
	// of the gaps in the memory.
	evacuateShare    = 10
	evacuateMaxShare = 50

	// A round that is not urgent waits this long after the previous one.
	evacuatePause = time.Second
	// Blocks may be immovable for a while. After a round that moved none, the same gaps are tried
	// again after evacuateRetry, or after retryFactor times the round's duration if that is longer.
	evacuateRetry = 10 * time.Second
	retryFactor   = 1000
)

// pageUse is the bytes of all pages and large blocks, and of the gaps in them.
type pageUse struct{ held, gaps int64 }

func (u pageUse) worthwhile() int64 { return max(u.held/evacuateGain, evacuateMin) }

func (u pageUse) share() int {
	return int(min(evacuateShare+100*u.gaps/max(u.held, 1), evacuateMaxShare))
}

// evacuationPace decides when a round begins.
type evacuationPace struct {
	held     int64   // at the last run of housekeeping
	changing bool    // that differed from the run before
	last     pageUse // the last measurement
	measured time.Time
	start    pageUse       // when the last round began
	took     time.Duration // the work of that round
	ended    time.Time
	moved    bool  // that round moved blocks, so another may gain more
	floor    int64 // the fewest bytes of gaps since it began
}

// outdated reports whether the gaps should be measured again, which visits all arenas.
func (p *evacuationPace) outdated(now time.Time, held int64) bool {
	p.changing = held != p.held
	p.held = held
	return held-p.last.held >= p.last.worthwhile()/2 || now.Sub(p.measured) >= evacuatePause/2
}

// due reports whether a round should begin.
func (p *evacuationPace) due(now time.Time, u pageUse) bool {
	p.floor = min(p.floor, u.gaps)
	newGaps := u.gaps-p.floor >= u.worthwhile()
	waited := now.Sub(p.ended)
	switch {
	case u.gaps < u.worthwhile():
		return false
	case newGaps && u.held > p.start.held:
		return true
	case newGaps || p.moved:
		return waited >= evacuatePause
	}
	return waited >= max(evacuateRetry, p.took*retryFactor)
}

func (p *evacuationPace) begin(u pageUse) {
	p.start, p.floor, p.took = u, u.gaps, 0
}

// busy reports whether evacuation needs the next run of housekeeping.
func (e *evacuation) busy() bool { return e.running || e.pace.changing }

func (ks *Keyspace) pageUse() pageUse {
	held := ks.pool.Stats().Used
	// A part of the indexes is on the Go heap and could hide gaps, so their blocks count as gaps that stay.
	return pageUse{held, max(held-ks.blockBytes(), 0)}
}

// evacuate works for its share of the period. It waits while a snapshot is open,
// since trees do not move then.
func (h *housekeeper) evacuate(x *Executor, period time.Duration) {
	if h.ks.snapshot.Load() != nil {
		return
	}
	e, start := &h.evac, time.Now()
	if e.pace.outdated(start, h.ks.pool.Stats().Used) {
		e.pace.last, e.pace.measured = h.ks.pageUse(), start
	} else if !e.running {
		return
	}
	use := e.pace.last
	if !e.running {
		if !e.pace.due(start, use) {
			return
		}
		e.pace.begin(use)
		h.beginRound(use.worthwhile()/2, use.share())
	}
	x.Enter()
	defer x.Leave()
	limit := period * time.Duration(use.share()) / 100
	for e.running && time.Since(start) < limit && h.ks.snapshot.Load() == nil {
		h.evacuateStep(x)
	}
	e.pace.ended = time.Now()
	e.pace.took += e.pace.ended.Sub(start)
	e.pace.moved = e.moved > 0
}
