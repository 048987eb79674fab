package server

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
)

// pause is CLIENT PAUSE, and what failovers and the end of the node need of the
// same kind: until its end, commands (all, or those that write) are set aside, and
// nothing expires or is evicted: the data stands still, but for what a transaction
// that began the pause still writes.
type pause struct {
	freeze  func(on bool) // keeps what expires; constant. Called under mu
	until   atomic.Int64  // unix milliseconds; 0: no pause
	all     atomic.Bool   // all commands, not only writes
	blocked atomic.Int64  // connections that are set aside

	mu sync.Mutex
	// guarded by mu
	parked map[*conn]int // and which of them came first
	came   int
	over   chan struct{} // closed at the end; nil: no pause
	timer  *time.Timer
	wishes [pausePurposes]pauseWish
	closed bool // the node ends: nobody is held back any more
}

// holds reports whether the command has to wait. A command that MULTI would
// queue waits too, as in Redis, and so does CLIENT UNPAUSE when all commands do.
func (p *pause) holds(now int64, spec *command.Spec, c *conn) bool {
	if until := p.until.Load(); until == 0 || until <= now {
		return false
	}
	if p.all.Load() {
		return true
	}
	const effects = command.Write | command.MayReplicate
	if spec.Is(effects) {
		return true
	}
	if spec != c.s.execSpec {
		return false
	}
	for i := range c.multi {
		if c.multi[i].spec.Is(effects) {
			return true
		}
	}
	return false
}

// add sets a connection aside until the end. An offloaded command's worker
// calls await instead.
func (p *pause) add(c *conn) {
	c.parked = parkPause
	p.mu.Lock()
	going := p.over != nil
	if _, again := p.parked[c]; going && !again { // a late wake-up of a slot's lock may come in between
		p.parked[c] = p.came
		p.came++
		p.blocked.Add(1)
	}
	p.mu.Unlock()
	if !going {
		c.outlet.post(letter{kind: letterResume, c: c})
	}
}

// forget is for a connection that closes while it is set aside.
func (p *pause) forget(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.parked[c]; ok {
		delete(p.parked, c)
		p.blocked.Add(-1)
	}
}

// await sleeps until there is no pause.
func (p *pause) await() {
	p.mu.Lock()
	over := p.over
	p.mu.Unlock()
	if over != nil {
		p.blocked.Add(1)
		<-over
		p.blocked.Add(-1)
	}
}

// pausePurpose is who wants the pause: each ends its own.
type pausePurpose int

const (
	pauseClient   pausePurpose = iota // CLIENT PAUSE
	pauseShutdown                     // replicas shall get the rest
	pauseFailover
	pauseDisk // the append-only file is too far behind
	pausePurposes
)

// pauseWish is a pause that somebody wants. The zero value is none.
type pauseWish struct {
	until int64 // unix milliseconds
	all   bool
}

// begin starts a pause until the given unix time in milliseconds. One that is
// under way gets neither shorter nor milder by another.
func (p *pause) begin(now, until int64, all bool) { p.want(pauseClient, now, until, all) }

// end ends what begin has started.
func (p *pause) end() { p.release(pauseClient) }

// hold starts a pause of writes that lasts until release.
func (p *pause) hold(why pausePurpose) { p.want(why, time.Now().UnixMilli(), math.MaxInt64, false) }

func (p *pause) want(why pausePurpose, now, until int64, all bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return
	}
	w := &p.wishes[why]
	w.until, w.all = max(w.until, until), w.all || all
	if p.over == nil {
		p.over = make(chan struct{})
		p.parked = make(map[*conn]int)
		p.freeze(true)
		p.timer = time.AfterFunc(time.Hour, p.lapse)
	}
	p.settleLocked(now)
}

// settleLocked makes the pause what the wishes are; at least one is there. The
// caller has mu.
func (p *pause) settleLocked(now int64) {
	var sum pauseWish
	for _, w := range p.wishes {
		sum.until, sum.all = max(sum.until, w.until), sum.all || w.all
	}
	p.all.Store(sum.all)
	p.until.Store(sum.until)
	next := sum.until
	for _, w := range p.wishes {
		if w.until > 0 {
			next = min(next, w.until)
		}
	}
	p.timer.Reset(time.Duration(min(max(next-now, 0), maxPause)) * time.Millisecond)
}

// maxPause is the longest that a timer can wait, in milliseconds: 292 years.
const maxPause = math.MaxInt64 / int64(time.Millisecond)

// wanted reports whether somebody wants a pause for that purpose.
func (p *pause) wanted(why pausePurpose) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.wishes[why].until > 0
}

// lapse ends the wishes whose time has passed.
func (p *pause) lapse() {
	p.drop(func(_ pausePurpose, w pauseWish, now int64) bool { return w.until <= now })
}

// release ends a pause that was wanted for that purpose.
func (p *pause) release(why pausePurpose) {
	p.drop(func(of pausePurpose, _ pauseWish, _ int64) bool { return of == why })
}

// drop ends the wishes that f names. With the last one everybody resumes, in the
// order in which they came as far as one loop serves them.
func (p *pause) drop(f func(of pausePurpose, w pauseWish, now int64) bool) {
	p.mu.Lock()
	if p.over == nil {
		p.mu.Unlock()
		return
	}
	now, left := time.Now().UnixMilli(), false
	for why := range p.wishes {
		if w := &p.wishes[why]; w.until > 0 && f(pausePurpose(why), *w, now) {
			*w = pauseWish{}
		} else if w.until > 0 {
			left = true
		}
	}
	parked := p.parked
	if left {
		all := p.all.Load()
		if p.settleLocked(now); all == p.all.Load() {
			p.mu.Unlock()
			return
		}
		p.parked = make(map[*conn]int) // reads may go on; who may not comes back
	} else {
		p.timer.Stop()
		p.until.Store(0)
		p.parked = nil
		close(p.over)
		p.over = nil
		p.freeze(false)
	}
	p.blocked.Add(-int64(len(parked)))
	p.mu.Unlock()
	inOrder := slices.SortedFunc(maps.Keys(parked), func(a, b *conn) int { return cmp.Compare(parked[a], parked[b]) })
	for _, c := range inOrder {
		c.outlet.post(letter{kind: letterResume, c: c})
	}
}

// close ends the pause for good.
func (p *pause) close() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.drop(func(pausePurpose, pauseWish, int64) bool { return true })
}

// holdExpiry keeps keys whose time has passed: nobody sees them, but they are
// not removed. Restart recovery keeps them too.
func (s *Server) holdExpiry(on bool) {
	s.env.Settings.KeepExpired.Store(on || s.recovering())
	s.judgeExpiry()
}

// judgeExpiry decides whether keys expire by themselves: not while clients are
// paused, in import mode or while commands come out of a file, and never on a replica, whose primary deletes them.
func (s *Server) judgeExpiry() {
	s.ks.HoldExpiry(s.env.Settings.KeepExpired.Load() || s.env.Settings.ImportMode.Load() || s.aof.replays.Load() || s.cronPaused.Load() || s.repl.Replica.Load())
}

// state returns what INFO shows: "none", "write" or "all", and the time left
// in milliseconds.
func (p *pause) state(now int64) (action string, left int64) {
	until := p.until.Load()
	switch {
	case until <= now:
		return "none", 0
	case p.all.Load():
		return "all", until - now
	}
	return "write", until - now
}
