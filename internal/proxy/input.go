package proxy

import (
	"errors"
	"net"
	"os"
	"sync"
	"time"
)

// Buffers start small, grow while reads fill them, and are dropped when their client is idle.
const (
	smallBuffer = 512
	largeBuffer = 64 << 10
)

var errQueryBuffer = errors.New("it has reached client-query-buffer-limit")

func timedOut(err error) bool { return errors.Is(err, os.ErrDeadlineExceeded) }

// input reads a client. The session does that itself, except while it waits for something else and must still notice
// the client: then a pump reads ahead.
type input struct {
	nc    net.Conn
	ready chan struct{} // the pump has news; capacity 1

	mu      sync.Mutex
	pumping bool
	wanted  bool // the pump goes on after its next read
	ahead   []byte
	limit   int // of ahead
	err     error
	onEnd   func()
}

// startPump makes sure that a pump runs. The session must not be reading. onEnd, which may be nil, is called when the
// input ends, until the next call or release.
func (in *input) startPump(limit int, onEnd func()) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.wanted, in.limit, in.onEnd = true, limit, onEnd
	switch {
	case in.err != nil && onEnd != nil:
		onEnd()
	case in.err == nil && !in.pumping:
		in.pumping = true
		go in.pump()
	}
}

// release ends the calls of onEnd, and reports whether the input has ended.
func (in *input) release() (ended bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.onEnd = nil
	return in.err != nil
}

func (in *input) pump() {
	buf := make([]byte, smallBuffer)
	for goesOn := true; goesOn; {
		_ = in.nc.SetReadDeadline(time.Time{}) // fails on a closed connection, and so will the read
		n, err := in.nc.Read(buf)
		if goesOn = in.add(buf[:n], err); n == len(buf) && n < largeBuffer {
			buf = make([]byte, 4*n)
		}
	}
}

// add takes the result of the pump's read, and reports whether the pump goes on.
func (in *input) add(b []byte, err error) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.ahead = append(in.ahead, b...); len(in.ahead) > in.limit {
		in.ahead, err = nil, errQueryBuffer
		in.nc.Close()
	}
	if err != nil && !timedOut(err) {
		if in.err = err; in.onEnd != nil {
			in.onEnd()
		}
	}
	in.pumping = in.wanted && in.err == nil
	select {
	case in.ready <- struct{}{}:
	default: // the session has not taken the last signal
	}
	return in.pumping
}

// take moves what the pump has read into b. If that is nothing and the pump still runs, wait for ready.
// wanted says whether the pump is still needed.
func (in *input) take(b []byte, wanted bool) (n int, pumping bool, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	n = copy(b, in.ahead)
	if in.ahead = in.ahead[n:]; len(in.ahead) == 0 {
		in.ahead = nil
	}
	if n == 0 {
		in.wanted, err = wanted, in.err
	}
	return n, in.pumping, err
}
