package reactor

import (
	"io"
	"sync"
	"sync/atomic"
)

// Pair returns the ends of a pipe in memory. Both are safe for concurrent use, and implement Widener and Explainer.
func Pair() (Pipe, Pipe) {
	p := new(pair)
	for i := range p.ends {
		e := &p.ends[i]
		e.pair, e.peer, e.window, e.wake = p, &p.ends[1-i], Window, func() {}
	}
	return &p.ends[0], &p.ends[1]
}

type pair struct {
	mu     sync.Mutex
	closed atomic.Bool
	ends   [2]end
}

type end struct {
	*pair
	peer      *end
	abandoned atomic.Bool
	reason    atomic.Uint32 // of the peer

	// Guarded by mu.
	in      Buffer
	window  int
	stalled bool // a write did not fit
	wake    func()
}

func (e *end) Notify(wake func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.wake = wake
}

func (e *end) Read(b []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	n := e.in.Take(b)
	if n == 0 {
		return 0, e.Err()
	}
	if e.peer.stalled {
		e.peer.stalled = false
		e.peer.wake()
	}
	return n, nil
}

func (e *end) Write(b []byte) (int, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.Err(); err != nil {
		return 0, err
	}
	n := min(len(b), e.peer.window-e.peer.in.Len())
	e.stalled = n < len(b)
	if n > 0 {
		e.peer.in.Add(b[:n])
		e.peer.wake()
	}
	return n, nil
}

func (e *end) Widen() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.window = WideWindow
}

func (e *end) Err() error {
	if e.closed.Load() {
		return io.EOF
	}
	return nil
}

func (e *end) Explain(reason uint8) { e.peer.reason.Store(uint32(reason)) }
func (e *end) Reason() uint8        { return uint8(e.reason.Load()) }

func (e *end) Abandon()        { e.signal(&e.peer.abandoned) }
func (e *end) Abandoned() bool { return e.abandoned.Load() }
func (e *end) Close()          { e.signal(&e.closed) }

func (e *end) signal(flag *atomic.Bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !flag.Swap(true) {
		e.peer.wake()
	}
}
