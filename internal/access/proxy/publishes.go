package proxy

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/netx"
)

// Publishes counts the messages that a node is publishing. A message reaches the local subscribers and each peer in
// separate steps, so a fence must wait for those in progress. Publishers never wait. The zero value is ready for use.
type Publishes struct {
	current atomic.Uint32 // selects the counter for new messages, so that the other one reaches 0
	running [2]atomic.Int64
	waiter  sync.Mutex
}

// Publish is a message in progress. The zero value is none.
type Publish struct{ running *atomic.Int64 }

// Begin counts a message until its End.
func (p *Publishes) Begin() Publish {
	running := &p.running[p.current.Load()%2]
	running.Add(1)
	return Publish{running}
}

// Active reports whether End is still due.
func (m Publish) Active() bool { return m.running != nil }

// End does nothing for the zero value, and makes m that value.
func (m *Publish) End() {
	if m.Active() {
		m.running.Add(-1)
		m.running = nil
	}
}

// Await waits for the messages that have begun, and reports false if ctx ends first.
func (p *Publishes) Await(ctx context.Context) bool {
	p.waiter.Lock()
	defer p.waiter.Unlock()
	for range p.running {
		former := &p.running[(p.current.Add(1)-1)%2]
		for former.Load() > 0 {
			if !netx.Sleep(ctx.Done(), time.Millisecond) {
				return false
			}
		}
	}
	return true
}
