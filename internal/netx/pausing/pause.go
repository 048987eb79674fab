package pausing

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Conn is a connection whose command waits.
type Conn interface {
	// Resume makes it try its command again. It must not block.
	Resume()
}

// Pause is CLIENT PAUSE, and what failovers and the end of the node need of the
// same kind: until its end, commands (all, or those that write) are set aside, and
// nothing expires or is evicted: the data stands still, but for what a transaction
// that began the pause still writes.
type Pause struct {
	Freeze  func(on bool) // keeps what expires; constant, may be nil. Called under mu
	Until   atomic.Int64  // unix milliseconds; 0: no pause
	All     atomic.Bool   // all commands, not only writes
	Blocked atomic.Int64  // connections that are set aside

	mu sync.Mutex
	// guarded by mu
	parked map[Conn]int // and which of them came first
	came   int
	over   chan struct{} // closed at the end; nil: no pause
	timer  *time.Timer
	wishes [purposes]wish
	closed bool // the node ends: nobody is held back any more
}

// Add sets a connection aside until the end. An offloaded command's worker
// calls Await instead.
func (p *Pause) Add(c Conn) {
	p.mu.Lock()
	going := p.over != nil
	if _, again := p.parked[c]; going && !again { // a late wake-up may have resumed a queued connection
		p.parked[c] = p.came
		p.came++
		p.Blocked.Add(1)
	}
	p.mu.Unlock()
	if !going {
		c.Resume()
	}
}

// Forget is for a connection that closes while it is set aside.
func (p *Pause) Forget(c Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.parked[c]; ok {
		delete(p.parked, c)
		p.Blocked.Add(-1)
	}
}

// Await sleeps until there is no pause.
func (p *Pause) Await() {
	p.mu.Lock()
	over := p.over
	p.mu.Unlock()
	if over != nil {
		p.Blocked.Add(1)
		<-over
		p.Blocked.Add(-1)
	}
}

// Purpose is who wants the pause: each ends its own.
type Purpose int

const (
	ForClient   Purpose = iota // CLIENT PAUSE
	ForShutdown                // replicas shall get the rest
	ForFailover
	ForDisk // the append-only file is too far behind
	purposes
)

// wish is a pause that somebody wants. The zero value is none.
type wish struct {
	until int64 // unix milliseconds
	all   bool
}

// Begin starts a pause until the given unix time in milliseconds. One that is
// under way gets neither shorter nor milder by another.
func (p *Pause) Begin(now, until int64, all bool) { p.want(ForClient, now, until, all) }

// End ends what Begin has started.
func (p *Pause) End() { p.Release(ForClient) }

// Hold starts a pause of writes that lasts until Release.
func (p *Pause) Hold(why Purpose) { p.want(why, time.Now().UnixMilli(), math.MaxInt64, false) }

func (p *Pause) want(why Purpose, now, until int64, all bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return
	}
	w := &p.wishes[why]
	w.until, w.all = max(w.until, until), w.all || all
	if p.over == nil {
		p.over = make(chan struct{})
		p.parked = make(map[Conn]int)
		p.setFrozen(true)
		p.timer = time.AfterFunc(time.Hour, p.lapse)
	}
	p.settleLocked(now)
}

// settleLocked makes the pause what the wishes are; at least one is there. The
// caller has mu.
func (p *Pause) settleLocked(now int64) {
	var sum wish
	for _, w := range p.wishes {
		sum.until, sum.all = max(sum.until, w.until), sum.all || w.all
	}
	p.All.Store(sum.all)
	p.Until.Store(sum.until)
	next := sum.until
	for _, w := range p.wishes {
		if w.until > 0 {
			next = min(next, w.until)
		}
	}
	p.timer.Reset(time.Duration(min(max(next-now, 0), MaxMillis)) * time.Millisecond)
}

// MaxMillis is the longest that a timer can wait, in milliseconds: 292 years.
const MaxMillis = math.MaxInt64 / int64(time.Millisecond)

// Wanted reports whether somebody wants a pause for that purpose.
func (p *Pause) Wanted(why Purpose) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wishes[why].until > 0
}

// lapse ends the wishes whose time has passed.
func (p *Pause) lapse() {
	p.drop(func(_ Purpose, w wish, now int64) bool { return w.until <= now })
}

// Release ends a pause that was wanted for that purpose.
func (p *Pause) Release(why Purpose) {
	p.drop(func(of Purpose, _ wish, _ int64) bool { return of == why })
}

// drop ends the wishes that f names. With the last one everybody resumes, in the
// order in which they came as far as one loop serves them.
func (p *Pause) drop(f func(of Purpose, w wish, now int64) bool) {
	p.mu.Lock()
	if p.over == nil {
		p.mu.Unlock()
		return
	}
	now, left := time.Now().UnixMilli(), false
	for why := range p.wishes {
		if w := &p.wishes[why]; w.until > 0 && f(Purpose(why), *w, now) {
			*w = wish{}
		} else if w.until > 0 {
			left = true
		}
	}
	parked := p.parked
	if left {
		all := p.All.Load()
		if p.settleLocked(now); all == p.All.Load() {
			p.mu.Unlock()
			return
		}
		p.parked = make(map[Conn]int) // reads may go on; who may not comes back
	} else {
		p.timer.Stop()
		p.Until.Store(0)
		p.parked = nil
		close(p.over)
		p.over = nil
		p.setFrozen(false)
	}
	p.Blocked.Add(-int64(len(parked)))
	p.mu.Unlock()
	inOrder := slices.SortedFunc(maps.Keys(parked), func(a, b Conn) int { return cmp.Compare(parked[a], parked[b]) })
	for _, c := range inOrder {
		c.Resume()
	}
}

// Close ends the pause for good.
func (p *Pause) Close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.drop(func(Purpose, wish, int64) bool { return true })
}

// State returns what INFO shows: "none", "write" or "all", and the time left
// in milliseconds.
func (p *Pause) State(now int64) (action string, left int64) {
	until := p.Until.Load()
	switch {
	case until <= now:
		return "none", 0
	case p.All.Load():
		return "all", until - now
	}
	return "write", until - now
}

// Ends returns a channel that is closed when there is no pause any more.
func (p *Pause) Ends() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.over != nil {
		return p.over
	}
	none := make(chan struct{})
	close(none)
	return none
}

// Locked calls f while no pause can begin or end, and tells it whether one is on.
func (p *Pause) Locked(f func(on bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f(p.over != nil)
}

func (p *Pause) setFrozen(on bool) {
	if p.Freeze != nil {
		p.Freeze(on)
	}
}
