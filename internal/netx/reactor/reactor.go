package reactor

import (
	"net"
	"sync/atomic"
)

// Reactor runs tasks.
type Reactor interface {
	// Task returns a function that schedules run. Any goroutine may call it, even under a lock. Each call is followed
	// by at least one complete run, and the runs of one task never overlap.
	Task(run func()) (wake func())
	// Attach takes over a TCP connection or a netx.TLSConn, and closes it on failure. Only tasks may call Attach and
	// use its result.
	Attach(nc net.Conn) (Pipe, error)
}

// Pipe is one end of a byte stream. No method blocks.
type Pipe interface {
	// Notify sets the function that is called when a method may give another result. That must not use the pipe.
	Notify(wake func())
	// Read returns 0 and nil if nothing has arrived. It returns an error only after all bytes have been read.
	// If it fills b, there may be more without another notification.
	Read(b []byte) (int, error)
	// Write takes as much as fits. The rest must be written next.
	Write(b []byte) (int, error)
	// Err returns the error that Read will end with, if it is known. io.EOF means that the peer has closed its end.
	Err() error
	// Abandon tells the peer that it should not wait for anything on this end's behalf. The peer can still write.
	// On a socket, this end cannot write afterwards.
	Abandon()
	// Abandoned reports whether the peer has called Abandon.
	Abandoned() bool
	// Close closes this end. It may be called again.
	Close()
}

// Widener is a Pipe whose capacity does not adapt by itself, as that of a socket does.
type Widener interface {
	// Widen lets the peer write WideWindow bytes ahead of Read.
	Widen()
}

// Explainer is a Pipe that can tell its peer why it closes.
type Explainer interface {
	// Explain sets the reason for a later Close.
	Explain(reason uint8)
	// Reason returns the peer's reason after Err has become io.EOF, or 0.
	Reason() uint8
}

// The capacities of a pipe that is not a socket.
const (
	Window     = 256 << 10
	WideWindow = 4 << 20
)

// Goroutines is a Reactor that starts a goroutine whenever a task has work.
type Goroutines struct{}

// Task implements Reactor.
func (Goroutines) Task(run func()) (wake func()) {
	var calls atomic.Int64
	return func() {
		if calls.Add(1) > 1 {
			return
		}
		go func() {
			for seen := calls.Load(); seen > 0; seen = calls.Add(-seen) {
				run()
			}
		}()
	}
}

// Attach implements Reactor.
func (Goroutines) Attach(nc net.Conn) (Pipe, error) { return Pump(nc), nil }
