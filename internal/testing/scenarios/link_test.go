//go:build oracle

package scenarios

import (
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// link is a proxy between a replica and its primary.
type link struct {
	listener net.Listener
	back     atomic.Int64 // bytes that went from the primary to the replica
	asked    atomic.Int64 // connections that the replica opened
	done     sync.WaitGroup

	mu     sync.Mutex
	cond   *sync.Cond // signals changes of the fields below
	target string
	down   bool
	still  bool          // bytes from the primary wait
	delay  time.Duration // before each read from the primary is passed on
	ends   map[net.Conn]bool
}

// newLink opens a link to the address for the length of the story.
func newLink(t *testing.T, target string) *link {
	l := &link{target: target, ends: map[net.Conn]bool{}}
	l.cond = sync.NewCond(&l.mu)
	var err error
	l.listener, err = net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	l.done.Go(l.accept)
	t.Cleanup(func() {
		_ = l.listener.Close()
		l.stall(false)
		l.cut()
		l.done.Wait()
	})
	return l
}

func (l *link) port() string { return strconv.Itoa(l.listener.Addr().(*net.TCPAddr).Port) }

// cut breaks all connections and refuses new ones until mend.
func (l *link) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = true
	l.breakLocked()
}

func (l *link) mend() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.down = false
}

// breakAll breaks what is connected; a new connection gets through.
func (l *link) breakAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.breakLocked()
}

func (l *link) breakLocked() {
	for c := range l.ends {
		_ = c.Close()
	}
	l.cond.Broadcast()
}

// stall holds back what the primary sends, or lets it go on.
func (l *link) stall(on bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.still = on
	l.cond.Broadcast()
}

// slow makes every part of at most 64 KiB wait.
func (l *link) slow(delay time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = delay
}

// turn leads to another primary from now on.
func (l *link) turn(target string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.target = target
	l.breakLocked()
}

func (l *link) accept() {
	for {
		replica, err := l.listener.Accept()
		if err != nil {
			return
		}
		l.asked.Add(1)
		l.done.Go(func() { l.connect(replica) })
	}
}

// connect carries one connection until either end closes it.
func (l *link) connect(replica net.Conn) {
	defer replica.Close()
	l.mu.Lock()
	target, down := l.target, l.down
	l.mu.Unlock()
	if down {
		return
	}
	primary, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer primary.Close()
	if !l.join(replica, primary) {
		return
	}
	var both sync.WaitGroup
	both.Go(func() { l.carry(primary, replica, nil) })
	both.Go(func() { l.carry(replica, primary, l.hold) })
	both.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.ends, replica)
	delete(l.ends, primary)
}

func (l *link) join(ends ...net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range ends {
		l.ends[c] = true
	}
	return !l.down
}

// carry copies until either end is closed, and closes both.
func (l *link) carry(to, from net.Conn, hold func(n int)) {
	defer to.Close()
	defer from.Close()
	buf := make([]byte, 64<<10)
	for {
		n, err := from.Read(buf)
		if n > 0 && hold != nil {
			hold(n)
		}
		if n > 0 {
			if _, err := to.Write(buf[:n]); err != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// hold counts what comes from the primary and keeps it waiting while the link is still or slow.
func (l *link) hold(n int) {
	l.back.Add(int64(n))
	l.mu.Lock()
	for l.still && !l.down {
		l.cond.Wait()
	}
	delay := l.delay
	l.mu.Unlock()
	time.Sleep(delay)
}
