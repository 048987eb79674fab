package server

import (
	"runtime"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"clusternode/internal/access/proxy"
	"clusternode/internal/netx"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/mailbox"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
)

const (
	haveLoops   = true
	loopEvents  = 256
	readChunk   = 64 << 10 // the loop's read buffer
	acceptBatch = 1000     // connections accepted per event of a listener
	reviewShare = 10
)

// loop is an event loop: a locked thread with its own epoll set. A connection never moves to another
// loop. Except for the mailbox and the atomic fields, only the loop's thread uses its state, and only
// while it has entered the keyspace.
//
// After each wait for events, the loop runs a round: it enters the keyspace, reads the clock, handles
// messages and sockets, passes the reply barrier, and leaves. It yields to the global lock between
// commands.
type loop struct {
	s     *Server
	id    int
	w     *worker
	ep    int // epoll instance
	bell  int // the eventfd with which the mailbox wakes the loop
	box   mailbox.Box[message]
	mail  bool    // box has messages for which no wake-up was sent
	wet   []*sock // connections with output to send at the end of the round
	late  int64   // the deadline for that output, in ns since the start; see sendsLater
	held  heldSockets
	acks  borrowedAcks
	turns tenant.Turns[*conn]

	tasks    *reactor.Poller
	sessions *proxy.Group // nil unless it is one of the proxy's loops; see proxy_linux.go

	conns       []*sock // by the index in the epoll event; nil entries are free
	gens        []uint32
	free        []int32
	listeners   []*listener
	unread      []message // taken from the box and not handled yet
	nextTick    int64
	outputUntil int64   // until then, cron assumes that a connection has unsent output
	unrung      bool    // the last wait returned no events
	linger      uintptr // see lingerTime
	reviewed    int     // the index of the connection that cron reviewed last
	buf         []byte
	phases      phases
	events      [loopEvents]unix.EpollEvent
	stopping    atomic.Bool
	exited      chan struct{}

	// Other goroutines read these to detect that the loop is stuck.
	idle  atomic.Bool
	since atomic.Int64 // when its current step began, in ns since the start

	count      atomic.Int32 // the number of connections, for choosing the least busy loop
	accounting clientAccounting

	published published

	ciphertext []byte // read buffer of TLS connections; nil until there is one
}

// The epoll indexes of the eventfd and the listeners are above those of all connections.
const (
	indexBell     = 1<<31 - 1
	indexTasks    = 1<<31 - 2
	indexAcks     = 1<<31 - 3
	indexListener = 1<<30 - 1
)

func newLoop(s *Server, id int) (*loop, error) {
	ep, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	bell, err := unix.Eventfd(0, unix.EFD_CLOEXEC|unix.EFD_NONBLOCK)
	if err != nil {
		unix.Close(ep)
		return nil, err
	}
	l := &loop{s: s, id: id, ep: ep, bell: bell, exited: make(chan struct{})}
	l.box.Ring = l.ringBell
	l.tasks = reactor.NewPoller(ep, indexTasks, l.ringBell)
	l.buf = make([]byte, readChunk) // all sockets share it, because input is consumed or copied at once
	l.idle.Store(true)
	if err := l.watch(bell, indexBell, 0, unix.EPOLLIN); err != nil {
		unix.Close(bell)
		unix.Close(ep)
		return nil, err
	}
	l.w = s.newWorker("loop", l)
	l.linger = shortLinger
	openLoops.Add(1)
	return l, nil
}

// watch adds a descriptor to the epoll set.
func (l *loop) watch(fd int, index int32, gen uint32, events uint32) error {
	ev := unix.EpollEvent{Events: events, Fd: index, Pad: int32(gen)}
	return unix.EpollCtl(l.ep, unix.EPOLL_CTL_ADD, fd, &ev)
}

// run runs the loop until stop is called.
func (l *loop) run() {
	if l.sessions == nil {
		runtime.LockOSThread()
		osproc.StepForward()
		l.pin()
	}
	l.w.meter.threadBase = l.w.meter.thread.Minus(osproc.ThreadTimes())
	for !l.stopping.Load() {
		n := 0
		if !l.mail {
			n = l.wait()
		}
		activity.Command(func() { l.round(n) })
	}
	l.shutdown()
	close(l.exited) // not deferred: after handOff this goroutine ends, but the loop does not
}

// round handles the mailbox and the first n events.
func (l *loop) round(n int) {
	polled := !l.mail // otherwise this continues the round before a handOff
	l.mail = false
	l.w.x.Enter()
	began := l.w.tick()
	l.w.fence()
	l.since.Store(began)
	l.idle.Store(false)
	l.ignoreBarrier()
	l.tasks.Awake(l.events[:n])
	for l.phases.hasInput() { // left by handOff
		l.serveGrouped()
	}
	if polled {
		l.turns.BeginRound(began)
	}
	l.readMessages()
	l.serveAll(l.events[:n])
	// This follows the sockets, which a handOff would skip.
	l.turns.ResumeWaiting(func(c *conn) {
		if !c.closed {
			l.w.resume(c)
			l.settle(c.tr.(*sock))
		}
	})
	for _, passes := range [...]int{taskPasses, 1} { // messages and the barrier wake more tasks
		l.tasks.Run(passes)
		for l.mail {
			l.mail = false
			l.readMessages()
		}
		if l.passBarrier(); !l.tasks.Pending() {
			break
		}
	}
	l.w.publisher.FlushBus()
	if l.turns.Waiting() {
		l.ringBell()
	}
	if n > 0 {
		l.nextTick = min(l.nextTick, l.w.last+int64(tickEvery))
	}
	if l.w.last >= l.nextTick {
		l.cron(n > 0)
	}
	l.watchBarrier()
	l.w.meter.stats.Cycles++
	l.w.meter.stats.CycleNanos += l.w.tick() - began
	l.w.publish()
	l.tasks.Sleep()
	l.w.x.Leave()
}

// wait waits for events and returns their number. It first lingers, which means that it waits briefly
// without releasing its Go processor. It skips that after a round without events, because a held
// processor wakes the runtime's monitor thread up to fifty times.
func (l *loop) wait() int {
	l.idle.Store(true)
	if !l.unrung {
		n, _, errno := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, uintptr(l.ep),
			uintptr(unsafe.Pointer(&l.events[0])), loopEvents, l.linger, 0, 0)
		if errno == 0 && n > 0 {
			return int(n)
		}
		if errno == unix.EINTR { // Go preempts the loop every 10 ms; it lingers again afterwards
			return 0
		}
	}
	timeout := max((l.nextTick-l.s.sinceStart())/int64(time.Millisecond), 0) + 1
	got, err := unix.EpollWait(l.ep, l.events[:], int(timeout))
	if err != nil {
		got = 0
	}
	l.unrung = got == 0
	return got
}

// replyWithin is how long replies may wait for those of other clients, in ns. It equals the longest
// time that one command may occupy the loop. A fifth of this value costs 3 to 5% more CPU time.
const replyWithin = longCommand

// serveAll handles the events of a round. It sends their replies together, as Redis does. A write may
// wake the client, which costs as much as several commands. This way, a client with many connections
// is woken once for many replies.
func (l *loop) serveAll(events []unix.EpollEvent) {
	for i := range events {
		ends := i+1 == len(events)
		if !ends && l.late == 0 {
			l.late = l.w.last + replyWithin
		}
		if l.phases.hasInput() || !ends && l.readGroup(events[i:]) {
			l.serveGrouped()
		} else {
			l.serve(&events[i])
		}
		if ends || l.w.last > l.late || l.hasMuchToForward() {
			l.sendWet()
			if !ends && !l.s.aof.Strict() { // one fsync serves the whole round
				l.passBarrier()
			}
		}
	}
}

// sendsLater reports whether n bytes of replies should wait for the end of the round, and if so
// schedules them. Long replies do not wait, because they would have to be copied.
func (l *loop) sendsLater(c *conn, n int) bool {
	if l == nil || l.late == 0 || n > sendq.MinChunk {
		return false
	}
	l.wets(c.tr.(*sock))
	return true
}

// serve handles one event.
func (l *loop) serve(ev *unix.EpollEvent) {
	switch {
	case ev.Fd == indexBell:
		var b [8]byte
		_, _ = unix.Read(l.bell, b[:])
		l.readMessages()
		return
	case ev.Fd == indexTasks:
		return
	case ev.Fd == indexAcks:
		l.readAcks(ev.Pad)
		return
	case ev.Fd >= indexListener:
		l.accept(l.listeners[ev.Fd-indexListener])
		return
	}
	l.since.Store(l.w.last)
	k := l.conns[ev.Fd]
	if k == nil || k.gen != uint32(ev.Pad) {
		return // closed earlier in this round
	}
	if ev.Events&unix.EPOLLOUT != 0 {
		l.w.drain(&k.conn)
	}
	gone := ev.Events&(unix.EPOLLHUP|unix.EPOLLERR) != 0
	if (ev.Events&unix.EPOLLIN != 0 || gone) && !k.ended {
		l.read(k)
	}
	if gone && (k.closing || k.ended) {
		l.w.hangUp(&k.conn) // the client can no longer read
		if k.offloaded() {
			l.unwatch(k)
		}
	}
	l.settle(k)
}

// unwatch removes a dead socket from the epoll set, which would otherwise report it in every round.
// The socket is closed when its offloaded command has finished.
func (l *loop) unwatch(k *sock) {
	_ = unix.EpollCtl(l.ep, unix.EPOLL_CTL_DEL, k.sysfd, nil) // fails only if it was already removed
}

// settle updates the connection's epoll events to match its state. It also detaches or closes the
// connection when that is due.
func (l *loop) settle(k *sock) {
	if k.wet {
		return // sendWet calls settle again
	}
	c := &k.conn
	if c.parked == parkDetach || c.receives() && c.mayLeave() {
		l.detach(k)
		return
	}
	if c.proxy.special() {
		c.proxy.settle(l.w, c)
	}
	l.w.weigh(c)
	if c.over() {
		l.drop(k)
		return
	}
	if p := c.proxy.pipe; p != nil {
		if c.out.Len() > 0 && !k.writable { // later, the pipe reports that it has room
			p.wake()
		}
		k.writable = c.out.Len() > 0
		return
	}
	want := c.out.Len() > 0
	// TCP flow control slows a parked client that keeps sending.
	pauseRead := c.ended || !c.closing && !c.reads()
	if want != k.writable || pauseRead != c.readPaused {
		k.writable, c.readPaused = want, pauseRead
		ev := unix.EpollEvent{Fd: k.index, Pad: int32(k.gen)}
		if !pauseRead {
			ev.Events |= unix.EPOLLIN
		}
		if want {
			ev.Events |= unix.EPOLLOUT
		}
		_ = unix.EpollCtl(l.ep, unix.EPOLL_CTL_MOD, k.sysfd, &ev)
	}
}

// newSock reserves a place in l.conns.
func (l *loop) newSock(fd int) *sock {
	var index int32
	if n := len(l.free); n > 0 {
		index, l.free = l.free[n-1], l.free[:n-1]
	} else {
		index = int32(len(l.conns))
		l.conns, l.gens = append(l.conns, nil), append(l.gens, 0)
	}
	l.gens[index]++
	return &sock{l: l, sysfd: fd, index: index, gen: l.gens[index]}
}

// adopt takes over an accepted socket. secure is its TLS session, or nil.
func (l *loop) adopt(fd int, from *listener, secure *netx.TLSConn) {
	if from.Proxy {
		l.adoptProxyClient(fd, from, secure)
		return
	}
	k := l.newSock(fd)
	k.tls = secure
	if err := l.watch(fd, k.index, k.gen, unix.EPOLLIN); err != nil {
		l.s.log.Warning("Error registering fd event for the new client connection: %v", err)
		unix.Close(fd)
		l.free = append(l.free, k.index)
		l.forget()
		return
	}
	local, peer := osproc.SocketAddresses(fd)
	l.s.initConn(&k.conn, k, from, sockaddrString(peer, from), sockaddrString(local, from))
	k.weight.accounting = &l.accounting
	l.w.weigh(&k.conn)
	l.conns[k.index] = k
}

// drop closes a connection and removes it from the loop.
func (l *loop) drop(k *sock) {
	linger := &l.s.life.leaving.drain.linger
	linger.Hold()
	defer linger.Release()
	lingers := !k.outputDropped && !k.ended
	k.closed = true
	l.s.release(&k.conn) // this comes first, so that its subscriptions are gone when the client sees the close
	l.conns[k.index] = nil
	l.free = append(l.free, k.index)
	if p := k.proxy.pipe; p != nil {
		l.dropPipe(p)
		return
	}
	if k.tls != nil {
		k.tls.End(k.write)
	}
	if lingers {
		l.unwatch(k)
		linger.Close(k.sysfd)
	} else {
		osproc.CloseSocket(k.sysfd)
	}
	l.forget()
}

// forget subtracts a connection from the counters.
func (l *loop) forget() {
	l.count.Add(-1)
	l.s.counters.Clients.Add(-1)
}

// shutdown closes the connections and descriptors of a loop that has stopped.
func (l *loop) shutdown() {
	l.w.x.Enter()
	for _, m := range append(l.unread, l.box.Close()...) {
		switch m.kind {
		case messageAdopt:
			unix.Close(m.fd)
			l.forget()
		case messageCall:
			m.call()
		}
	}
	l.passBarrier()
	l.returnAcks()
	for _, k := range l.conns {
		switch {
		case k == nil:
		case k.offloaded() && k.proxy.pipe != nil:
			l.dropPipe(k.proxy.pipe)
		case k.offloaded(): // a pooled worker still uses it
			unix.Close(k.sysfd)
			l.forget()
		default:
			l.drop(k)
		}
	}
	l.w.x.Leave()
	l.endSessions()
	l.w.x.Close()
	openLoops.Add(-1)
	l.phases.io.Close()
	unix.Close(l.bell)
	unix.Close(l.ep)
}

// stop stops the loop and waits for it. If the loop never ran, stop shuts it down directly.
func (l *loop) stop() {
	l.stopping.Store(true)
	if !l.s.life.started.Load() {
		l.shutdown()
		return
	}
	l.post(message{kind: messageCall, call: func() {}})
	<-l.exited
}

// tenantTurns returns nil for a nil loop.
func (l *loop) tenantTurns() *tenant.Turns[*conn] {
	if l == nil {
		return nil
	}
	return &l.turns
}

// worker returns the loop's worker. Use it only on the loop's thread or under the global lock.
func (l *loop) worker() *worker { return l.w }

// busySince returns when the loop began to handle its current connection or message, in ns since the
// start. It returns 0 if the loop is idle.
func (l *loop) busySince() int64 {
	if l.idle.Load() {
		return 0
	}
	return l.since.Load()
}

// lastStep returns when the loop last began to handle a connection or message, in ns since the start.
func (l *loop) lastStep() int64 { return l.since.Load() }

// cron reviews a tenth of the connections at each tick. An idle loop ticks less often and reviews all of them.
func (l *loop) cron(busy bool) {
	l.nextTick = l.w.last + int64(tickEvery)
	share := len(l.conns)/reviewShare + 1
	if !busy && l.w.last >= l.outputUntil {
		l.nextTick = (l.w.last/int64(idleTick) + 1) * int64(idleTick) // all idle loops wake together
		share = len(l.conns)
	}
	defer l.w.publishAll()
	l.linger = lingerTime()
	l.listenAgain()
	l.returnAcks()
	if len(l.conns) == 0 {
		return
	}
	for range share {
		l.reviewed = (l.reviewed + 1) % len(l.conns)
		k := l.conns[l.reviewed]
		if k == nil {
			continue
		}
		if k.unread()+len(k.later) > 0 { // soft limits and commit timeouts need regular ticks
			l.nextTick = l.w.last + int64(tickEvery)
			l.outputUntil = l.w.last + 2*reviewShare*int64(tickEvery)
		}
		session := k.proxy.usage()
		l.w.meter.recent.Note(l.w.last, len(k.in)+session.Input, k.out.Len()+session.Output)
		if l.w.review(&k.conn) {
			l.settle(k)
		}
	}
}

// each calls f for every connection of the loop. Call it on the loop's thread or under the global lock.
func (l *loop) each(f func(*conn)) {
	for _, k := range l.conns {
		if k != nil {
			f(&k.conn)
		}
	}
}

// slice is each for n indexes, starting with at. It returns the next index, or -1 at the end.
func (l *loop) slice(at, n int, f func(*conn)) (next int) {
	if at >= len(l.conns) {
		return -1
	}
	next = min(at+n, len(l.conns))
	for _, k := range l.conns[at:next] {
		if k != nil {
			f(&k.conn)
		}
	}
	return next
}
