package server

import (
	"slices"

	"clusternode/internal/access/proxy"
	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/internal/tenant/isolation"
)

// handleReset brings the connection back to how it was when it was accepted.
// The slots of its watched keys are locked.
func (s *Server) handleReset(x *core.Ctx) {
	c := connOf(x)
	s.resetTransaction(c)
	s.endMonitor(c)
	s.tracking.Disable(&c.track, &c.Client)
	s.hub.UnsubscribeAll(&c.subs, &c.Client)
	c.Flags &^= core.ClientReadOnly | core.ClientAsking | core.ClientNoTouch | core.ClientNoEvict |
		core.ClientImportSource | core.ClientImportWatch |
		core.ClientReplyOff | core.ClientReplySkip | core.ClientReplySkipNext
	s.logOut(c)
	c.DB, c.Proto, c.Name = 0, 2, ""
	x.W.Proto = 2
	x.W.SimpleString("RESET")
}

func (s *Server) handleClientPause(x *core.Ctx) {
	p, problem := clientcmd.ParseClientPause(x.Args, x.Now)
	if problem != "" {
		x.W.Error(problem)
		return
	}
	s.pause.Begin(x.Now, p.Until, !p.WritesOnly)
	x.W.OK()
}

func (s *Server) handleClientUnpause(x *core.Ctx) {
	s.pause.End()
	x.W.OK()
}

func (s *Server) handleClientInfo(x *core.Ctx) {
	c := connOf(x)
	c.lastCmd = x.Spec
	v := c.viewRunning(s, x.Args)
	if client := c.proxy.identity(); client != nil {
		v.ID, v.Addr, v.LAddr = client.ID, client.Addr, client.LAddr
	}
	x.W.Verbatim("txt", v.String()+"\n")
}

func (s *Server) handleClientList(x *core.Ctx) {
	if x.OnLoop() && (len(s.loops) > 1 || s.counters.Clients.Load() > viewSlice) {
		x.GiveUp()
		return
	}
	list, problem := clientcmd.ParseFilteredClientList(x.Args, x.C.ID, isolation.KnownUsers(x, s.access.Users))
	if problem != "" {
		x.W.Error(problem)
		return
	}
	views := s.views(workerOf(x), connOf(x))
	if proxied := connOf(x).ProxyClientID() != 0; proxied && x.C.Has(core.ClientInExec) {
		views = asProxyClients(views)
	} else if proxied { // the proxy asks each node for the clients of its proxy port
		views = slices.DeleteFunc(views, func(v *clientView) bool { return !proxy.IsClientID(v.ID) })
	}
	shown := make([]*clientcmd.ClientView, len(views))
	for i, v := range views {
		shown[i] = &v.ClientView
		if v.c == connOf(x) && v != v.c.frozen { // in EXEC, or on its loop
			v.ArgvMem = lengthOf(x.Args)
		}
	}
	list.Reply(x.W, shown, s.start.time)
}

func (s *Server) handleClientKill(x *core.Ctx) {
	self := connOf(x)
	kill, problem := clientcmd.ParseClientKill(x.Args, isolation.KnownUsers(x, s.access.Users))
	if problem != "" {
		x.W.Error(problem)
		return
	}
	if self.ProxyClientID() != 0 && !self.Has(core.ClientInExec) {
		s.killProxyClients(x, kill)
		return
	}
	views, myID := s.views(workerOf(x), self), self.ID
	if self.ProxyClientID() != 0 {
		views, myID = asProxyClients(views), self.ProxyClientID()
	}
	killed := int64(0)
	for _, v := range views {
		if !kill.Matches(v.InfoSince(s.start.time), myID) {
			continue
		}
		if slices.Contains(v.Letters[:], 'L') && kill.ID == 0 && kill.Addr == nil { // a link carries other users' clients too
			continue
		}
		killed++
		if v.c == self {
			self.Flags |= core.ClientCloseAfterReply
		} else {
			s.kill(v.c)
		}
		if kill.Legacy {
			break
		}
	}
	switch {
	case !kill.Legacy:
		x.W.Int(killed)
	case killed == 0:
		x.W.Error(clientcmd.ErrNoSuchClient)
	default:
		x.W.OK()
	}
}

// kill closes another client's connection. Its owner does that later, so everything that could reach the client
// until then is cut off here. Any goroutine may call it.
func (s *Server) kill(c *conn) {
	c.killed.Store(true)
	s.stopWaiting(c)
	if m := c.member.Load(); m != nil {
		m.Close()
	}
	s.obs.monitors.remove(c)
	s.repl.primary.CutOff(c.ID)
	s.search.Executor.Cancel(c.ID)
	c.owner.post(message{kind: messageHangUp, c: c})
}
