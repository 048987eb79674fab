package server

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx"
	"clusternode/replication/primary"
)

// A loop whose replies wait for a commit reads the acknowledgements of the replicas itself. A commit then costs it one
// write and one read for each replica, and no other thread runs.

// ackSource is the input of a replica that may join the in-sync set.
type ackSource struct {
	in      *netx.SharedInput
	replica *primary.Replica
}

// ackSources lists the sources of a server.
type ackSources struct {
	mu   sync.Mutex
	list atomic.Pointer[[]ackSource] // replaced under mu
}

func (a *ackSources) update(change func([]ackSource) []ackSource) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var list []ackSource
	if old := a.list.Load(); old != nil {
		list = slices.Clone(*old)
	}
	a.list.Store(new(change(list)))
}

// shareAcks prepares the connection of a replica that leaves its loop. It returns a nil input if loops do not read it.
func (s *Server) shareAcks(nc net.Conn, r *primary.Replica) (net.Conn, *netx.SharedInput) {
	if r == nil || !r.MayJoinInSyncSet() {
		return nc, nil
	}
	netx.KeepAlive(nc, s.lim.keepAlive.Load())
	s.repl.primary.Tune(nc)
	nc = netx.Unpoll(nc)
	return nc, netx.ShareInput(nc)
}

// serveSharing is serve for a replica whose input the loops may borrow.
func (k *stream) serveSharing(source ackSource) {
	sources := &k.s.repl.ackSources
	sources.update(func(list []ackSource) []ackSource { return append(list, source) })
	defer sources.update(func(list []ackSource) []ackSource {
		return slices.DeleteFunc(list, func(o ackSource) bool { return o == source })
	})
	k.serve()
}

// sharedReader is the input of such a replica's own goroutine.
type sharedReader struct {
	k  *stream
	in *netx.SharedInput
}

func (r sharedReader) Read(p []byte) (int, error) {
	k := r.k
	k.mu.Lock()
	between := k.parked == notParked && len(k.in) == 0 && !k.closing
	k.mu.Unlock()
	return r.in.Read(p, between)
}

// borrowedAcks are the sources that a loop is watching.
type borrowedAcks struct {
	from *[]ackSource // the server's list at that time
	list []ackSource  // by the generation in the epoll event; returned ones are zero
}

// borrowAcks watches all sources until the next tick.
func (l *loop) borrowAcks() {
	current := l.s.repl.ackSources.list.Load()
	if current == l.acks.from {
		return
	}
	l.returnAcks()
	l.acks.from = current
	for _, source := range *current {
		if source.in.Borrow(l.ep, unix.EpollEvent{Events: unix.EPOLLIN, Fd: indexAcks, Pad: int32(len(l.acks.list))}) {
			l.acks.list = append(l.acks.list, source)
		}
	}
}

func (l *loop) returnAcks() {
	for _, source := range l.acks.list {
		if source.in != nil {
			source.in.Return(l.ep)
		}
	}
	clear(l.acks.list)
	l.acks = borrowedAcks{list: l.acks.list[:0]}
}

// readAcks handles an event of a borrowed source. The source may have been returned since epoll reported it.
func (l *loop) readAcks(index int32) {
	if int(index) >= len(l.acks.list) || l.acks.list[index].in == nil {
		return
	}
	source := &l.acks.list[index]
	handle := func(b []byte) int {
		n := l.s.repl.primary.TakeAcks(source.replica, b)
		l.w.meter.stats.NetIn += int64(n)
		return n
	}
	if !source.in.Poll(l.buf, handle) {
		source.in.Return(l.ep)
		*source = ackSource{}
	}
}
