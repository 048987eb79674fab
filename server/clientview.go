package server

import (
	"cmp"
	"slices"

	"clusternode/internal/access/proxy"
	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/pubsub"
	"clusternode/slots"
)

// clientView is a description of a connection that also leads back to it.
type clientView struct {
	clientcmd.ClientView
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
	v.ClientView = clientcmd.ClientView{
		LastCommand: c.lastCmd, ID: c.ID, Addr: c.addr, LAddr: c.laddr, Name: c.Name, User: c.User, LibName: c.LibName, LibVer: c.LibVer,
		FD: c.tr.fd(), DB: c.ShownDB(), Proto: c.Proto, Created: c.created, Active: c.active,
		Redir: c.track.Redirect(), Subscribed: c.Has(core.ClientPubSub),
		SubMem: c.track.Memory() + c.namesMemory() + c.tlsMemory(),
		Multi:  -1, Watch: len(c.watch.keys), QBuf: len(c.in), QBufFree: cap(c.in) - len(c.in),
		MultiMem: c.multiSz, OMem: c.unread() + len(c.later), OLL: c.out.Chunks(), NoEvict: c.Has(core.ClientNoEvict),
		NetIn: c.netIn, NetOut: c.netOut, Commands: c.commands,
		Reads: !c.readPaused, Writes: c.out.Len() > 0, Redirects: c.Has(core.ClientRedirects),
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
	if c.Has(core.ClientMulti) {
		v.Multi = len(c.multi)
	}
	if c.subs.Joined() {
		v.SubMem += c.subs.Memory()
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
	tracking := c.track.Mode()
	for _, f := range [...]struct {
		on      bool
		message byte
	}{
		{c.Has(core.ClientMonitor), 'O'},
		{c.replica != nil, 'S'},
		{c.Has(core.ClientPrimary), 'M'},
		{c.Has(core.ClientPubSub) && c.subs.Total() > 0 || c.proxy.usage().Subscribed, 'P'},
		{c.Has(core.ClientMulti), 'x'},
		{c.pausedOrBlocked() || c.proxy.usage().State == proxy.Blocked, 'b'},
		{tracking&clientcmd.TrackingOn != 0, 't'},
		{tracking&clientcmd.TrackingBroken != 0, 'R'},
		{tracking&clientcmd.TrackingBcast != 0, 'B'},
		{c.watch.w != nil && c.watch.w.Dirty(), 'd'},
		{c.closing || c.Has(core.ClientCloseAfterReply), 'c'},
		{c.Has(core.ClientUnixSocket), 'U'},
		{c.Has(core.ClientReadOnly), 'r'},
		{c.Has(core.ClientNoEvict), 'e'},
		{c.Has(core.ClientNoTouch), 'T'},
		{c.Has(core.ClientImportSource), 'I'},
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
	out := make([]*clientView, 0, max(s.counters.Clients.Load(), 0))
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
