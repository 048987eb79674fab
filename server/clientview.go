package server

import (
	"cmp"
	"slices"

	"clusternode/command"
	"clusternode/internal/access/proxy"
	"clusternode/pubsub"
	"clusternode/slots"
)

// clientView is a description of a connection that also leads back to it.
type clientView struct {
	command.ClientView
	c      *conn // its fields belong to its owner
	tenant slots.Tenant
}

// String is the connection's line of CLIENT LIST, without line end.
func (v *clientView) String() string { return v.Line(v.c.s.start.time) }

// view describes the connection; its owner calls it.
func (c *conn) view(s *Server) *clientView {
	v := new(clientView)
	c.look(v)
	return v
}

// viewRunning is view of a connection whose command begins to run.
func (c *conn) viewRunning(s *Server, args [][]byte) *clientView {
	v := c.view(s)
	v.LastCommand, v.ArgvMem = c.lastCmd, lengthOf(args)
	return v
}

// look fills in the view; the connection's owner calls it.
func (c *conn) look(v *clientView) {
	v.c, v.tenant = c, c.scope.space()
	v.ClientView = command.ClientView{
		LastCommand: c.lastCmd, ID: c.ID, Addr: c.addr, LAddr: c.laddr, Name: c.Name, User: c.User, LibName: c.LibName, LibVer: c.LibVer,
		FD: c.tr.fd(), DB: c.ShownDB(), Proto: c.Proto, Created: c.created, Active: c.active,
		Redir: c.redirect(), Subscribed: c.Has(command.ClientPubSub), SubMem: c.track.memory() + c.namesMemory() + c.tlsMemory(),
		Multi: -1, Watch: len(c.watch.keys), QBuf: len(c.in), QBufFree: cap(c.in) - len(c.in),
		MultiMem: c.multiSz, OMem: c.unread() + len(c.later), OLL: c.out.Chunks(), NoEvict: c.Has(command.ClientNoEvict),
		NetIn: c.netIn, NetOut: c.netOut, Commands: c.commands,
		Reads: !c.readPaused, Writes: c.out.Len() > 0, Redirects: c.Has(command.ClientRedirects),
	}
	c.flagLetters(v.Letters[:0])
	session := c.proxy.usage()
	v.QBuf += session.Input
	v.OMem += session.Output
	if session.State != proxy.Busy { // another node may have executed it
		v.LastCommand = session.Command
	}
	if c.replica != nil {
		lag, buffers := c.replica.Pending()
		v.NetOut += c.replica.Sent()
		v.OMem += lag
		v.OLL += buffers
	}
	if c.Has(command.ClientMulti) {
		v.Multi = len(c.multi)
	}
	if c.subs != nil {
		v.SubMem += c.subscriptionMemory()
		v.Sub = [3]int{c.subs.Count(pubsub.Channel), c.subs.Count(pubsub.Pattern), c.subs.Count(pubsub.Shard)}
	}
	if b := c.block.Load(); b != nil {
		v.ArgvMem = lengthOf(b.args)
	}
}

func lengthOf(args [][]byte) (n int) {
	for _, a := range args {
		n += len(a)
	}
	return n
}

// flagLetters appends the flags as CLIENT LIST prints them.
func (c *conn) flagLetters(to []byte) []byte {
	tracking := c.track.mode()
	for _, f := range [...]struct {
		on      bool
		message byte
	}{
		{c.Has(command.ClientMonitor), 'O'},
		{c.replica != nil, 'S'},
		{c.Has(command.ClientPrimary), 'M'},
		{c.Has(command.ClientPubSub) && c.subs.Total() > 0 || c.proxy.usage().Subscribed, 'P'},
		{c.Has(command.ClientMulti), 'x'},
		{c.parked == parkPause || c.parked == parkBlocked || c.proxy.usage().State == proxy.Blocked, 'b'},
		{tracking&command.TrackingOn != 0, 't'},
		{tracking&command.TrackingBroken != 0, 'R'},
		{tracking&command.TrackingBcast != 0, 'B'},
		{c.watch.w != nil && c.watch.w.Dirty(), 'd'},
		{c.closing || c.Has(command.ClientCloseAfterReply), 'c'},
		{c.Has(command.ClientUnixSocket), 'U'},
		{c.Has(command.ClientReadOnly), 'r'},
		{c.Has(command.ClientNoEvict), 'e'},
		{c.Has(command.ClientNoTouch), 'T'},
		{c.Has(command.ClientImportSource), 'I'},
		{c.scope.forwarded && c.proxy.link == nil, 'p'},
		{c.proxy.link != nil, 'L'},
	} {
		if f.on {
			to = append(to, f.message)
		}
	}
	if len(to) == 0 {
		return append(to, 'N')
	}
	return to
}

// viewSlice is how many connections a loop describes before it goes on with its
// work: some hundred microseconds' worth.
const viewSlice = 250

// views describes all connections, oldest first. The caller is a pooled worker
// outside the gate, holds it, or is the only loop. self is the connection that asks.
// A tenant gets only its own connections.
func (s *Server) views(w *worker, self *conn) []*clientView {
	if w != nil && w.x.Pinned() && !w.inGate { // in a tenant's transaction; a script that stops the loops would wait for it
		w.x.Leave()
		defer w.x.Enter()
	}
	out := make([]*clientView, 0, max(s.counters.clients.Load(), 0))
	var only slots.Tenant
	if self != nil {
		only = self.scope.space()
	}
	add := func(v *clientView) {
		if !v.c.killed.Load() && (only == 0 || v.tenant == only) {
			out = append(out, v)
		}
	}
	collect := func(c *conn) {
		if f := c.frozen; f != nil {
			if f.LastCommand != nil && f.LastCommand.Name == "shutdown" {
				f = &clientView{f.AsBlocked(), c, f.tenant}
			}
			add(f)
			return
		}
		add(c.view(s))
	}
	for _, l := range s.loops {
		for at := 0; at >= 0; {
			next := -1 // if the loop ends meanwhile
			s.onLoop(w, l, func() { next = l.slice(at, viewSlice, collect) })
			at = next
		}
	}
	for _, k := range s.net.streams.list() {
		if &k.conn == self {
			collect(self)
			continue
		}
		k.peek(collect, add)
	}
	slices.SortFunc(out, func(a, b *clientView) int { return cmp.Compare(a.ID, b.ID) })
	return out
}

// onLoop runs f on the loop's thread and waits for it; on that thread, or with the
// world stopped, it runs here. w is nil if nobody's command asks.
func (s *Server) onLoop(w *worker, l *loop, f func()) {
	if w.stopped() || w != nil && w.l == l {
		f()
		return
	}
	done := make(chan struct{})
	l.post(message{kind: messageCall, call: func() { f(); close(done) }})
	select {
	case <-done:
	case <-l.exited:
	}
}
