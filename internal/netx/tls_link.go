package netx

import (
	"encoding/binary"
	"errors"
	"net"
	"sync"
	"time"
)

// link is the transport that crypto/tls sees beneath a TLSConn.
//
// While an event loop drives the connection, or may do so later, a read never goes beyond the
// end of a record. So crypto/tls never holds a complete record that epoll would not report.
type link struct {
	net.Conn // nil while released
	mode     linkMode
	records  recordBoundary
	input    []byte    // while released: ciphertext that Decrypt was given
	arrived  immediate // if set, reads use it and do not wait

	// Reading can produce output too, such as the reply to a key update.
	mu     sync.Mutex
	queued *[]byte // guarded by mu; pooled, or nil
}

// immediate is a connection that can be used without waiting.
type immediate interface {
	// readNow returns errNoInput instead of waiting.
	readNow(p []byte) (int, error)
	// writeNow writes as much as the socket takes, which may be nothing.
	writeNow(p []byte) (int, error)
	PauseReading(time.Duration)
}

type linkMode uint8

const (
	handshaking linkMode = iota // reads and writes use the connection
	attached                    // reads use the connection, writes are queued
	released                    // reads use input, writes are queued
)

// maxQueued bounds the output of a peer that keeps requesting key updates.
const maxQueued = 2 * MaxSealed

var (
	ciphertextPool = sync.Pool{New: func() any { return new([]byte) }}

	errQueueFull       = errors.New("tls: too many unsent control messages")
	errNoInput   error = noInput{}
)

// noInput is a temporary net.Error, after which crypto/tls can continue reading.
type noInput struct{}

func (noInput) Error() string   { return "tls: no input available" }
func (noInput) Timeout() bool   { return false }
func (noInput) Temporary() bool { return true }

func (l *link) Read(p []byte) (n int, err error) {
	switch {
	case l.arrived != nil:
		return l.arrived.readNow(p)
	case l.mode == attached:
		return l.Conn.Read(p)
	case l.mode == handshaking:
		n, err = l.Conn.Read(p[:min(len(p), l.records.next())])
		l.records.advance(p[:n])
		return n, err
	case len(l.input) == 0:
		return 0, errNoInput
	}
	for ended := false; !ended && n < len(p) && len(l.input) > 0; {
		more := copy(p[n:], l.input[:min(len(l.input), l.records.next())])
		ended = l.records.advance(l.input[:more])
		l.input, n = l.input[more:], n+more
	}
	return n, nil
}

func (l *link) Write(p []byte) (int, error) {
	if l.mode == handshaking {
		return l.Conn.Write(p)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.queued == nil {
		l.queued = ciphertextPool.Get().(*[]byte)
		*l.queued = (*l.queued)[:0]
	}
	if len(*l.queued) > maxQueued {
		return 0, errQueueFull
	}
	*l.queued = append(*l.queued, p...)
	return len(p), nil
}

// take removes the queued output.
func (l *link) take() *[]byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.queued
	l.queued = nil
	return b
}

// SetWriteDeadline ignores the deadline that crypto/tls sets for its closing alert, which is only queued.
func (l *link) SetWriteDeadline(time.Time) error { return nil }

// recordBoundary tracks where TLS records end in a stream.
type recordBoundary struct {
	header [5]byte // type, version, length
	have   int     // bytes in header
	body   int     // bytes of the current body that have not been seen
}

// next is the number of bytes up to the end of the current header or body.
func (r *recordBoundary) next() int {
	if r.body > 0 {
		return r.body
	}
	return len(r.header) - r.have
}

// advance consumes at most next bytes and reports whether they end a record.
func (r *recordBoundary) advance(b []byte) bool {
	if r.body > 0 {
		r.body -= len(b)
		return r.body == 0
	}
	if r.have += copy(r.header[r.have:], b); r.have < len(r.header) {
		return false
	}
	r.have, r.body = 0, int(binary.BigEndian.Uint16(r.header[3:]))
	return r.body == 0
}
