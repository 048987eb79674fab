package mux

import (
	"encoding/binary"
	"errors"
	"io"
	"sync"

	"clusternode/internal/netx/reactor"
)

type frameKind uint8

const (
	frameData frameKind = iota + 1
	frameOpen
	frameCredit // the sender of the frame accepts that many more bytes
	frameAbandon
	frameClose
	framePing
	framePong
)

const headerSize = 8

// Limits of the bytes that the connection has not taken. Smaller writes have higher ones, so that they do not queue
// behind channels with large values. Only a peer that sends without reading can reach maxBacklog.
const (
	smallWrite    = 8 << 10
	mediumWrite   = 128 << 10
	mediumBacklog = 1 << 20
	largeBacklog  = 256 << 10
	smallBacklog  = 2 << 20
	maxBacklog    = 16 << 20
)

// wakeAtOnce is how many channels may try to write again after one Flush.
const wakeAtOnce = 16

var (
	errProtocol = errors.New("invalid frame on the link")
	errBacklog  = errors.New("the peer does not read the link")
	errClosed   = errors.New("the link was closed")
)

// Link is one side of a connection. It and its channels are safe for concurrent use.
type Link struct {
	accepts bool
	flush   func()

	mu       sync.Mutex
	channels map[uint32]*Channel
	lastID   uint32
	err      error
	out      reactor.Buffer
	waiting  []*Channel // for room in out, the longest first

	header  [headerSize]byte
	filled  int    // bytes in header
	payload int    // bytes that the current data frame still has
	target  uint32 // its channel
}

// Dialed returns the side that opens channels. flush must schedule a call of Flush, and not use the link itself.
func Dialed(flush func()) *Link { return &Link{flush: flush, channels: map[uint32]*Channel{}} }

// Accepted returns the other side.
func Accepted(flush func()) *Link {
	l := Dialed(flush)
	l.accepts = true
	return l
}

// Open returns a new channel.
func (l *Link) Open() (*Channel, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return nil, l.err
	}
	for l.lastID++; l.channels[l.lastID] != nil; {
		l.lastID++
	}
	l.put(l.lastID, frameOpen, 0)
	return l.add(l.lastID), nil
}

func (l *Link) add(id uint32) *Channel {
	c := &Channel{link: l, id: id, credit: reactor.Window, window: reactor.Window, wake: func() {}}
	l.channels[id] = c
	return c
}

// Channels returns the number of open channels.
func (l *Link) Channels() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.channels)
}

// Ping asks the peer to send something.
func (l *Link) Ping() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.put(0, framePing, 0)
}

// Break ends the link and its channels. Their error is never io.EOF.
func (l *Link) Break(cause error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return
	}
	if l.err = cause; errors.Is(cause, io.EOF) {
		l.err = errClosed
	}
	for _, c := range l.channels {
		c.end(l.err)
	}
	l.out, l.waiting = reactor.Buffer{}, nil
}

func (l *Link) put(id uint32, kind frameKind, n int) {
	if l.err != nil {
		return
	}
	if l.out.Len() == 0 {
		l.flush()
	}
	var header [headerSize]byte
	binary.BigEndian.PutUint64(header[:], uint64(id)<<32|uint64(kind)<<24|uint64(n))
	l.out.Add(header[:])
}

// Flush offers the unsent frames to write, which must not block. If that takes only a part, call Flush again when the
// connection has room.
func (l *Link) Flush(write func([]byte) (int, error)) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.out.Len() > 0 {
		n, err := write(l.out.Bytes())
		if l.out.Drop(n); err != nil {
			return err
		}
	}
	if len(l.waiting) == 0 || l.out.Len() >= largeBacklog {
		return nil
	}
	next := l.waiting[:min(len(l.waiting), wakeAtOnce)]
	for _, c := range next {
		c.queued = false
		c.wake()
	}
	clear(next)
	if l.waiting = l.waiting[len(next):]; len(l.waiting) > 0 {
		l.flush() // those may have nothing to write any more
	}
	return nil
}

// Receive takes bytes from the connection, and returns the channels that the peer has opened. After an error, the
// caller must break the link.
func (l *Link) Receive(b []byte) (opened []*Channel, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(b) > 0 && l.err == nil {
		if l.payload > 0 {
			n := min(l.payload, len(b))
			if c := l.channels[l.target]; c != nil && !c.deliver(b[:n]) {
				return nil, errProtocol
			}
			l.payload -= n
			b = b[n:]
			continue
		}
		n := copy(l.header[l.filled:], b)
		b = b[n:]
		if l.filled += n; l.filled < headerSize {
			break
		}
		l.filled = 0
		h := binary.BigEndian.Uint64(l.header[:])
		id, kind := uint32(h>>32), frameKind(h>>24)
		if kind == frameOpen && l.accepts && l.channels[id] == nil {
			opened = append(opened, l.add(id))
		} else if !l.handle(id, kind, int(h&(1<<24-1))) {
			return nil, errProtocol
		}
	}
	if l.out.Len() > maxBacklog {
		return nil, errBacklog
	}
	return opened, l.err
}

// handle takes the header of a frame that opens no channel, and reports whether it is valid.
func (l *Link) handle(id uint32, kind frameKind, n int) bool {
	switch kind {
	case frameData:
		l.payload, l.target = n, id
	case framePing:
		l.put(0, framePong, 0)
	case framePong:
	case frameCredit, frameAbandon, frameClose:
		c := l.channels[id]
		return c == nil || c.handle(kind, n) // the frame may have crossed this side's frameClose
	default:
		return false
	}
	return true
}
