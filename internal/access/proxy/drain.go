package proxy

import (
	"sync"
	"sync/atomic"
	"time"
)

// drainRetries is how long a draining proxy repeats refused commands. The whole cluster may be stopping.
const drainRetries = 2 * time.Second

// draining ends the sessions between their commands.
type draining struct {
	since    atomic.Pointer[time.Time] // nil while the proxy serves
	sessions sync.Map                  // the wake function of each session, by its client's pipe
}

func (d *draining) on() bool { return d.since.Load() != nil }

func (d *draining) endsRetries(now time.Time) bool {
	since := d.since.Load()
	return since != nil && now.Sub(*since) > drainRetries
}

// Drain makes each session answer the commands that it has begun, and then close its client. A command that is blocked
// on keys ends without taking an element. Stats.Clients is 0 when all sessions have ended.
func (p *Proxy) Drain() {
	p.draining.since.Store(new(time.Now()))
	for _, wake := range p.draining.sessions.Range {
		wake.(func())()
	}
}

// Resume ends Drain.
func (p *Proxy) Resume() { p.draining.since.Store(nil) }

// Draining reports whether Drain is in effect. p may be nil.
func (p *Proxy) Draining() bool { return p != nil && p.draining.on() }
