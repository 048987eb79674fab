package reactor

import (
	"net"
	"sync"
	"time"

	"clusternode/internal/netx"
)

const (
	pumpRead = 16 << 10
	// pumpLinger is how long the peer has to take the last bytes of a closed pipe.
	pumpLinger = 30 * time.Second
)

// Pump returns a Pipe whose connection is read and written by two goroutines. It is safe for concurrent use.
func Pump(nc net.Conn) Pipe {
	p := &pumped{nc: nc, wake: func() {}}
	p.changed.L = &p.mu
	go p.readAll()
	go p.writeAll()
	return p
}

type pumped struct {
	nc net.Conn

	mu                sync.Mutex
	changed           sync.Cond
	in, out           Buffer
	readErr, writeErr error
	stalled           bool // a write did not fit
	abandons          bool // the socket's output is to be shut down after out
	closed            bool
	wake              func()
	linger            *Linger // nil unless the socket is closed with it
}

func (p *pumped) readAll() {
	buf := make([]byte, pumpRead)
	for more := true; more; {
		n, err := p.nc.Read(buf)
		p.mu.Lock()
		if !p.closed { // the peer may not read the last output before it has written everything
			p.in.Add(buf[:n])
		}
		p.readErr = err
		p.wake()
		for p.in.Len() >= Window && !p.closed {
			p.changed.Wait()
		}
		more = err == nil
		p.mu.Unlock()
	}
}

func (p *pumped) writeAll() {
	defer p.closeSocket()
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		switch {
		case p.out.Len() > 0 && p.writeErr == nil:
			p.writeOnce()
		case p.closed:
			return
		case p.abandons:
			p.abandons = false
			_ = netx.TCP(p.nc).CloseWrite() // if that fails, so does the read
		default:
			p.changed.Wait()
		}
	}
}

func (p *pumped) closeSocket() {
	if p.linger == nil {
		p.nc.Close()
		return
	}
	p.linger.CloseConn(p.nc)
	p.linger.Release()
}

func (p *pumped) LingerOnClose(l *Linger) {
	l.Hold() // the pipe may still have output that the socket has not taken
	p.linger = l
}

// writeOnce releases mu while it writes.
func (p *pumped) writeOnce() {
	out := p.out
	p.out = Buffer{}
	if p.stalled {
		p.wake()
	}
	p.mu.Unlock()
	_, err := p.nc.Write(out.Bytes())
	out.Drop(out.Len())
	p.mu.Lock()
	if p.writeErr = err; err != nil {
		p.wake()
	}
}

func (p *pumped) Notify(wake func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wake = wake
}

func (p *pumped) Read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.in.Len() == 0 {
		return 0, p.readErr
	}
	if p.in.Len() >= Window {
		p.changed.Broadcast()
	}
	return p.in.Take(b), nil
}

func (p *pumped) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.writeErr != nil {
		return 0, p.writeErr
	}
	n := min(len(b), Window-p.out.Len())
	p.out.Add(b[:n])
	p.stalled = n < len(b)
	p.changed.Broadcast()
	return n, nil
}

func (p *pumped) Err() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.readErr
}

func (p *pumped) Abandoned() bool { return p.Err() != nil }

func (p *pumped) Abandon() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.abandons = true
	p.changed.Broadcast()
}

func (p *pumped) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	_ = p.nc.SetWriteDeadline(time.Now().Add(pumpLinger)) // fails if it is closed already
	p.changed.Broadcast()
}
