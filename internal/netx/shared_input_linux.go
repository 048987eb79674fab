package netx

import (
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// SharedInput is the input of a connection that one goroutine, its owner, reads. Event loops that are waiting for that
// input may borrow it. They then handle its simple messages themselves, which saves two thread switches for each.
// The owner gets everything else, and the order of all messages is kept.
type SharedInput struct {
	socket  *unpolled
	readNow func(p []byte) (int, error)
	wake    chan struct{} // the owner has input, or no borrowers

	mu        sync.Mutex
	borrowers int
	open      bool   // the owner has handled all earlier input
	left      []byte // what borrowers have read for the owner
	err       error  // ended the input after left
}

const (
	// ownerPeriod is how often the owner reads although the input is borrowed, because a loop may be stuck.
	ownerPeriod = 100 * time.Millisecond
	// ownerTurn is the number of periods after which the owner gets the next message, so that it sees the peer is
	// alive.
	ownerTurn = 10
	// maxLeft bounds what borrowers read for the owner.
	maxLeft = 64 << 10
)

// ShareInput returns the input of a connection from Unpoll, and nil for any other. Only the result may read it then,
// and it has no read deadline.
func ShareInput(nc net.Conn) *SharedInput {
	secure, isTLS := nc.(*TLSConn)
	if isTLS {
		nc = secure.NetConn()
	}
	socket, ok := nc.(*unpolled)
	if !ok {
		return nil
	}
	in := &SharedInput{socket: socket, readNow: socket.read, wake: make(chan struct{}, 1)}
	if isTLS {
		in.readNow = func(p []byte) (int, error) {
			socket.emptied.Store(false)
			return secure.readArrived(socket, p)
		}
	}
	return in
}

// Read waits for the owner's next input. With between, the owner has no incomplete message, so borrowers may handle
// the next ones.
func (in *SharedInput) Read(p []byte, between bool) (int, error) {
	for periods := 0; ; {
		n, lent, err := in.take(p, between && periods < ownerTurn)
		switch {
		case n > 0 || err != nil:
			return n, err
		case !lent:
			if err := in.socket.await(&in.socket.in, "read"); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
				return 0, err
			}
			continue
		}
		select {
		case <-in.wake:
		case <-time.After(ownerPeriod):
			periods++
		}
	}
}

// take returns the input that has arrived. If there is none, lent reports whether a borrower is watching for more.
func (in *SharedInput) take(p []byte, mayOpen bool) (n int, lent bool, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	_ = in.socket.SetReadDeadline(time.Time{}) // see wakeOwner; it never fails
	if len(in.left) > 0 {
		n = copy(p, in.left)
		in.left = in.left[:copy(in.left, in.left[n:])]
	} else {
		n = in.read(p)
	}
	if n == 0 {
		err = in.err
	}
	in.open = mayOpen && n == 0
	return n, in.borrowers > 0, err
}

// read reads without waiting, and records an error. The caller holds mu.
func (in *SharedInput) read(p []byte) int {
	if in.err != nil {
		return 0
	}
	n, err := in.readNow(p)
	if err != errNoInput {
		in.err = err
	}
	return n
}

// Borrow adds the socket to an epoll set, and reports whether it did. The caller then calls Poll after each event.
func (in *SharedInput) Borrow(epoll int, event unix.EpollEvent) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.lendable() || in.control(epoll, unix.EPOLL_CTL_ADD, event) != nil {
		return false
	}
	in.borrowers++
	return true
}

// Return undoes Borrow.
func (in *SharedInput) Return(epoll int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	_ = in.control(epoll, unix.EPOLL_CTL_DEL, unix.EpollEvent{}) // a closed socket has left the set
	if in.borrowers--; in.borrowers == 0 {
		in.wakeOwner()
	}
}

// Poll reads into buf. handle returns the length of the messages at the start of its argument that it has handled.
// If Poll reports false, the borrower must call Return.
func (in *SharedInput) Poll(buf []byte, handle func([]byte) int) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	rest := buf[:in.read(buf)]
	if in.open && len(rest) < len(buf) { // otherwise a TLS session may have more, which epoll does not report
		rest = rest[handle(rest):]
	}
	if len(rest) > 0 || in.err != nil {
		in.left, in.open = append(in.left, rest...), false
		in.wakeOwner()
	}
	return in.lendable()
}

func (in *SharedInput) lendable() bool { return in.err == nil && len(in.left) < maxLeft }

func (in *SharedInput) control(epoll, op int, event unix.EpollEvent) (err error) {
	closed := in.socket.Control(func(fd uintptr) { err = unix.EpollCtl(epoll, op, int(fd), &event) })
	return errors.Join(closed, err)
}

// wakeOwner also ends a wait for the socket, which began before the input was borrowed. The caller holds mu.
func (in *SharedInput) wakeOwner() {
	_ = in.socket.SetReadDeadline(time.Unix(1, 0))
	select {
	case in.wake <- struct{}{}:
	default:
	}
}
