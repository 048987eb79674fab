package mux

import (
	"io"
	"net"
	"sync/atomic"

	"clusternode/internal/netx/reactor"
)

// Channel implements reactor.Pipe and reactor.Widener. Its error is io.EOF only if the peer has closed this channel.
type Channel struct {
	link      *Link
	id        uint32
	err       atomic.Pointer[error]
	abandoned atomic.Bool

	// Guarded by link.mu.
	in                 reactor.Buffer
	window             int  // limits in and owed together
	owed               int  // bytes that were read, but not granted again
	credit             int  // bytes that may be sent
	starved            bool // a write waits for credit
	queued             bool // it is in link.waiting
	wake               func()
	reason, peerReason uint8 // the number of frameClose, which older releases ignore
}

func (c *Channel) deliver(b []byte) (fits bool) {
	if c.in.Len()+c.owed+len(b) > c.window {
		return false
	}
	c.in.Add(b)
	c.wake()
	return true
}

func (c *Channel) handle(kind frameKind, n int) (valid bool) {
	switch kind {
	case frameCredit:
		if c.credit+n > reactor.WideWindow {
			return false
		}
		if c.credit += n; c.starved {
			c.wake()
		}
	case frameAbandon:
		c.abandoned.Store(true)
		c.wake()
	case frameClose:
		c.peerReason = uint8(n)
		c.end(io.EOF)
	}
	return true
}

func (c *Channel) end(err error) {
	delete(c.link.channels, c.id)
	c.err.Store(&err)
	c.wake()
}

// Notify implements reactor.Pipe.
func (c *Channel) Notify(wake func()) {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	c.wake = wake
}

// Read implements reactor.Pipe.
func (c *Channel) Read(b []byte) (int, error) {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	n := c.in.Take(b)
	if n == 0 {
		return 0, c.Err()
	}
	if c.owed += n; c.owed >= reactor.Window/2 {
		c.link.put(c.id, frameCredit, c.owed)
		c.owed = 0
	}
	return n, nil
}

// Write implements reactor.Pipe.
func (c *Channel) Write(b []byte) (int, error) {
	l := c.link
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := c.Err(); err != nil {
		return 0, err
	}
	n := min(len(b), c.credit)
	c.starved = n < len(b)
	limit := largeBacklog
	if len(b) <= smallWrite {
		limit = smallBacklog
	} else if len(b) <= mediumWrite {
		limit = mediumBacklog
	}
	switch {
	case n == 0 || c.queued:
		return 0, nil
	case l.out.Len() >= limit:
		c.queued = true
		l.waiting = append(l.waiting, c)
		return 0, nil
	}
	l.put(c.id, frameData, n)
	l.out.Add(b[:n])
	c.credit -= n
	return n, nil
}

// Widen implements reactor.Widener.
func (c *Channel) Widen() {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	if c.window < reactor.WideWindow {
		c.link.put(c.id, frameCredit, reactor.WideWindow-c.window)
		c.window = reactor.WideWindow
	}
}

// Err implements reactor.Pipe.
func (c *Channel) Err() error {
	if err := c.err.Load(); err != nil {
		return *err
	}
	return nil
}

// Abandon implements reactor.Pipe.
func (c *Channel) Abandon() {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	c.link.put(c.id, frameAbandon, 0)
}

// Abandoned implements reactor.Pipe.
func (c *Channel) Abandoned() bool { return c.abandoned.Load() }

// Explain implements reactor.Explainer.
func (c *Channel) Explain(reason uint8) {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	c.reason = reason
}

// Reason implements reactor.Explainer.
func (c *Channel) Reason() uint8 {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	return c.peerReason
}

// Close implements reactor.Pipe.
func (c *Channel) Close() {
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	c.in.Drop(c.in.Len())
	c.wake = func() {}
	if c.Err() == nil {
		c.link.put(c.id, frameClose, int(c.reason))
		c.end(net.ErrClosed)
	}
}
