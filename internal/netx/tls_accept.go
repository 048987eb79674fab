package netx

import (
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/sys/chans"
)

// HandshakeLimits bound the handshakes of accepted connections.
type HandshakeLimits struct {
	Count      func() int // how many may be in progress
	Processors int        // how many may compute at a time
	// Timeout is how long a handshake may wait for its peer in total. Waiting for the CPU does not
	// count: the handshakes of a burst advance together, so all would fail, and then be repeated.
	Timeout time.Duration
	// Grace is how long a handshake may wait for its peer in total before a new connection can
	// take its place. Waiting for the CPU does not count, so a burst of clients evicts nobody.
	Grace time.Duration
}

// Handshakes runs the server side of TLS handshakes, each on its own goroutine.
type Handshakes struct {
	limits  HandshakeLimits
	turns   chan struct{} // holds one element for each handshake that is computing
	ended   chan struct{} // signals that a place became free
	running sync.WaitGroup

	mu      sync.Mutex
	pending map[*pacedConn]struct{} // guarded by mu
	closed  bool                    // guarded by mu
}

// evictionCheck is how often a full set looks for a stalled handshake.
const evictionCheck = 20 * time.Millisecond

var errEvicted = errors.New("too many handshakes are in progress, and this one was stalled")

// NewHandshakes returns an empty set.
func NewHandshakes(limits HandshakeLimits) *Handshakes {
	return &Handshakes{
		limits: limits, pending: map[*pacedConn]struct{}{},
		turns: make(chan struct{}, max(limits.Processors, 1)), ended: make(chan struct{}, 1),
	}
}

// Start waits for a free place and begins a handshake. done gets the result on another goroutine;
// after an error nc is closed. Once Close has been called, Start only closes nc.
func (h *Handshakes) Start(nc net.Conn, cfg *tls.Config, done func(*TLSConn, error)) {
	p := &pacedConn{Conn: nc, turns: h.turns, timeout: h.limits.Timeout, start: time.Now()}
	for {
		admitted, closed := h.admit(p)
		if closed {
			nc.Close()
			return
		}
		if admitted {
			break
		}
		select {
		case <-h.ended:
		case <-time.After(evictionCheck):
		}
	}
	go func() {
		defer h.running.Done()
		done(h.run(p, cfg))
	}()
}

func (h *Handshakes) admit(p *pacedConn) (admitted, closed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return false, true
	}
	if len(h.pending) >= h.limits.Count() && !h.evict() {
		return false, false
	}
	h.pending[p] = struct{}{}
	h.running.Add(1)
	return true, false
}

// evict ends the handshake that has waited longest for its peer, if that exceeds the grace period.
func (h *Handshakes) evict() bool {
	var victim *pacedConn
	now, longest := time.Now(), h.limits.Grace
	for p := range h.pending {
		if waited := p.waited(now); waited > longest {
			victim, longest = p, waited
		}
	}
	if victim == nil {
		return false
	}
	delete(h.pending, victim)
	victim.Close()
	return true
}

func (h *Handshakes) run(p *pacedConn, cfg *tls.Config) (*TLSConn, error) {
	c := newTLSConn(DropAbandoned(p, p.Conn), tls.Server, cfg) // the check follows the wait for a turn
	h.turns <- struct{}{}
	err := c.session.Handshake()
	<-h.turns

	h.mu.Lock()
	if _, ok := h.pending[p]; h.closed {
		err = net.ErrClosed
	} else if !ok {
		err = errEvicted
	}
	delete(h.pending, p)
	h.mu.Unlock()
	chans.Notify(h.ended)
	if err != nil {
		p.Close()
		return nil, explain(err)
	}
	_ = p.SetDeadline(time.Time{})
	c.Attach(p.Conn)
	return c, nil
}

// Close ends all handshakes and waits for their done functions.
func (h *Handshakes) Close() {
	h.mu.Lock()
	h.closed = true
	for p := range h.pending {
		p.Close()
	}
	h.mu.Unlock()
	h.running.Wait()
}

// pacedConn gives up a handshake's turn during I/O and measures how long the I/O takes.
type pacedConn struct {
	net.Conn
	turns   chan struct{}
	timeout time.Duration // for all calls together
	start   time.Time
	total   atomic.Int64 // ns spent in completed calls
	since   atomic.Int64 // ns after start at which the current call began; 0: there is none
}

func (p *pacedConn) Read(b []byte) (int, error)  { return p.yield(p.Conn.Read, b) }
func (p *pacedConn) Write(b []byte) (int, error) { return p.yield(p.Conn.Write, b) }

func (p *pacedConn) yield(call func([]byte) (int, error), b []byte) (int, error) {
	<-p.turns
	p.since.Store(max(int64(time.Since(p.start)), 1))
	_ = p.SetDeadline(time.Now().Add(p.timeout - time.Duration(p.total.Load()))) // on a closed connection the call fails too
	n, err := call(b)
	p.total.Add(int64(time.Since(p.start)) - p.since.Swap(0))
	p.turns <- struct{}{}
	return n, err
}

func (p *pacedConn) waited(now time.Time) time.Duration {
	total := time.Duration(p.total.Load())
	if since := p.since.Load(); since != 0 {
		total += now.Sub(p.start) - time.Duration(since)
	}
	return total
}
