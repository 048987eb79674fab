package replication

import (
	"bytes"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"
)

const (
	wireBuffer = 64 << 10
	// maxLine is how long a line of the primary may be.
	maxLine = 1024
	// timeoutCheck is how often a blocked read or write asks for the timeout again.
	timeoutCheck = time.Second
)

var errLongLine = errors.New("line is longer than 1024 bytes")

// Wire is the replica's end of a connection to its primary: first for the
// handshake, then for the payload of a full resynchronization, then for the
// stream. What was read beyond one part belongs to the next. One goroutine reads;
// Write is for everybody.
type Wire struct {
	conn    net.Conn
	timeout func() time.Duration
	onRead  func(n int)

	writing sync.Mutex // keeps the parts of a resumed write together

	buf  []byte
	r, w int // what is read and not used: buf[r:w]

	refusedVersion bool // see RefusedVersion
}

// NewWire returns the wire over a connection. timeout (repl-timeout) is how long a
// read may wait for bytes, a line for its end, and a write for its room. onRead,
// which may be nil, is told how many bytes came. A change of the timeout also
// applies to calls that are already waiting.
func NewWire(conn net.Conn, timeout func() time.Duration, onRead func(n int)) *Wire {
	if onRead == nil {
		onRead = func(int) {}
	}
	return &Wire{conn: conn, timeout: timeout, onRead: onRead, buf: make([]byte, wireBuffer)}
}

// Conn is the connection beneath.
func (w *Wire) Conn() net.Conn { return w.conn }

// Read reads what follows, at least one byte.
func (w *Wire) Read(p []byte) (int, error) {
	if w.r == w.w {
		if len(p) >= len(w.buf) {
			return w.receive(p)
		}
		if err := w.fill(); err != nil {
			return 0, err
		}
	}
	n := copy(p, w.buf[w.r:w.w])
	w.r += n
	return n, nil
}

// ReadStream is the same as Read.
func (w *Wire) ReadStream(p []byte) (int, error) { return w.Read(p) }

// receive reads from the connection, within the timeout.
func (w *Wire) receive(p []byte) (int, error) {
	now := time.Now()
	return w.readSince(now, now, p)
}

// readSince reads until the timeout, counted from began, has passed.
func (w *Wire) readSince(began, now time.Time, p []byte) (int, error) {
	for ; ; now = time.Now() {
		if err := w.conn.SetReadDeadline(w.nextCheck(began, now)); err != nil {
			return 0, err
		}
		if n, err := w.read(p); !w.keepsWaiting(began, err) {
			return n, err
		}
	}
}

// nextCheck is the deadline for the next part of a wait.
func (w *Wire) nextCheck(began, now time.Time) time.Time {
	return now.Add(min(w.timeout()-now.Sub(began), timeoutCheck))
}

// keepsWaiting reports whether err only ends one part of a wait.
func (w *Wire) keepsWaiting(began time.Time, err error) bool {
	return errors.Is(err, os.ErrDeadlineExceeded) && time.Since(began) < w.timeout()
}

func (w *Wire) read(p []byte) (int, error) {
	n, err := w.conn.Read(p)
	if n > 0 {
		w.onRead(n)
		return n, nil
	}
	if err == nil {
		err = io.ErrNoProgress
	}
	return 0, err
}

// fill reads more behind what is there; the buffer is never full then.
func (w *Wire) fill() error {
	w.compact()
	n, err := w.receive(w.buf[w.w:])
	w.w += n
	return err
}

// compact makes room at the end of the buffer.
func (w *Wire) compact() {
	if w.r > 0 {
		w.w = copy(w.buf, w.buf[w.r:w.w])
		w.r = 0
	}
}

// line reads a line and returns it without its end, which is LF or CR LF. All of it
// must come within the timeout.
func (w *Wire) line() (string, error) {
	began := time.Now()
	for {
		have := w.buf[w.r:w.w]
		if i := bytes.IndexByte(have[:min(len(have), maxLine)], '\n'); i >= 0 {
			w.r += i + 1
			return string(bytes.TrimSuffix(have[:i], []byte{'\r'})), nil
		}
		if len(have) >= maxLine {
			return "", errLongLine
		}
		w.compact()
		n, err := w.readSince(began, time.Now(), w.buf[w.w:])
		if err != nil {
			return "", err
		}
		w.w += n
	}
}

// Write sends bytes to the primary.
func (w *Wire) Write(p []byte) (int, error) {
	w.writing.Lock()
	defer w.writing.Unlock()
	began, sent := time.Now(), 0
	for now := began; ; now = time.Now() {
		if err := w.conn.SetWriteDeadline(w.nextCheck(began, now)); err != nil {
			return sent, err
		}
		n, err := w.conn.Write(p[sent:])
		if sent += n; !w.keepsWaiting(began, err) {
			return sent, err
		}
	}
}
