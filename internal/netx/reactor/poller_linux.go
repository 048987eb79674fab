package reactor

import (
	"sync"
	"sync/atomic"
)

// Poller is the Reactor of an event loop. In each round, the loop calls Awake, Run and Sleep.
// Tasks run in the order in which they were woken.
type Poller struct {
	epoll int
	tag   int32
	ring  func()

	awake   atomic.Bool // the loop will look at the queue without another ring
	pending atomic.Bool // queue is not empty

	mu     sync.Mutex
	queue  []*task
	closed bool

	// These belong to the loop.
	running    []*task
	next       int               // the index in running
	sockets    map[int32]*socket // by descriptor
	ciphertext []byte
	plaintext  []byte
}

type task struct {
	run    func()
	queued atomic.Bool
}

// NewPoller returns a poller that adds its sockets to an epoll set. Their events have tag as Fd. ring must make the
// loop start another round.
func NewPoller(epoll int, tag int32, ring func()) *Poller {
	return &Poller{epoll: epoll, tag: tag, ring: ring, sockets: map[int32]*socket{}}
}

// Task implements Reactor.
func (p *Poller) Task(run func()) (wake func()) {
	t := &task{run: run}
	return func() {
		if t.queued.Swap(true) {
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.queue = append(p.queue, t); len(p.queue) == 1 {
			p.pending.Store(true)
		}
		if !p.closed && !p.awake.Load() {
			p.awake.Store(true)
			p.ring()
		}
	}
}

// Sleep ends a round. If tasks are left, it asks for another.
func (p *Poller) Sleep() {
	if p.awake.Store(false); p.Pending() {
		p.ring()
	}
}

// Pending reports whether a task waits to run.
func (p *Poller) Pending() bool { return p.pending.Load() || p.next < len(p.running) }

// Run runs the waiting tasks, then those that they have woken, and so on for a number of passes. If a task ends the
// goroutine, the next call continues after it.
func (p *Poller) Run(passes int) {
	for ; passes > 0 && p.Pending(); passes-- {
		if p.next == len(p.running) {
			p.mu.Lock()
			p.running, p.queue, p.next = p.queue, p.running[:0], 0
			p.pending.Store(false)
			p.mu.Unlock()
		}
		for p.next < len(p.running) {
			t := p.running[p.next]
			p.running[p.next] = nil
			p.next++
			t.queued.Store(false)
			t.run()
		}
	}
}

// Close closes the remaining sockets. ring is not called afterwards.
func (p *Poller) Close() {
	for _, s := range p.sockets {
		s.Close()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
}
