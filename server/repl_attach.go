package server

import (
	"strings"

	"clusternode/command"
	"clusternode/replication"
	"clusternode/replication/failover"
	"clusternode/replication/replstate"
	"clusternode/resp"
)

// handleSync is PSYNC replid offset [FAILOVER], and SYNC, its elder. The world is
// stopped.
func (s *Server) handleSync(x *command.Ctx) {
	c := connOf(x)
	if c.Has(command.ClientReplica | command.ClientMonitor) {
		return // as Redis does
	}
	psync := x.Spec.Name == "psync"
	if psync && len(x.Args) > 3 && strings.EqualFold(string(x.Args[3]), "failover") {
		if text := s.takeOver(c, x.Args[1]); text != "" {
			x.W.Error(text)
			return
		}
	}
	if text := s.refuseSync(x, c); text != "" {
		x.W.Error(text)
		return
	}
	r := s.newReplica(c, !psync)
	s.log.Notice("Replica %s asks for synchronization", r.name)
	var start syncStart
	partial := false
	if psync {
		want, _, problem := replication.ParsePSYNC(x.Args[1:])
		if problem != "" {
			s.log.Warning("Replica %s asks for synchronization but with a wrong offset", r.name)
			x.W.Error(problem)
			return
		}
		start, partial = s.tryPartial(r, want)
	}
	s.attach(c, r)
	if partial {
		r.give(start)
		s.addReplica(r)
		s.online(r)
		return
	}
	s.repl.syncFull.Add(1)
	if s.replicaCount() == 0 {
		s.beginBacklog()
	}
	s.addReplica(r)
	s.requestSync(r)
}

// refuseSync is why the client cannot become a replica now, "" if it can.
func (s *Server) refuseSync(x *command.Ctx, c *conn) string {
	_, goroutines := c.tr.(*stream)
	about := c.talk
	switch {
	case s.failover.State() == failover.InProgress:
		return "NOMASTERLINK Can't SYNC while failing over"
	case s.recovering(): // it may have less than the replica
		return resp.ErrLoading
	case s.repl.Replica.Load() && (!s.linkUp() || s.followsClient(c)):
		return "NOMASTERLINK Can't SYNC while not connected with my master"
	case len(x.W.Buf) > 0 || c.held.n > 0 || !goroutines && c.out.size > 0: // what a goroutine still writes comes first anyway
		return "ERR SYNC and PSYNC are invalid with pending output"
	case about != nil && about.Filtered() && !about.EOF:
		return "ERR Filtered replica requires EOF capability"
	}
	return ""
}

// takeOver makes this node, a replica, the primary, because its primary hands over
// (FAILOVER). It returns the error to reply, "" if that is done.
func (s *Server) takeOver(c *conn, id []byte) string {
	s.log.Notice("Failover request received for replid %s.", id)
	switch {
	case !s.repl.Replica.Load():
		return "ERR PSYNC FAILOVER can't be sent to a master."
	case !strings.EqualFold(string(id), s.replicationID()):
		return "ERR PSYNC FAILOVER replid must match my replid."
	}
	s.promote("failover request from '" + c.view(s).String() + "'")
	return ""
}

// tryPartial decides whether the replica can go on where it was, and finds what it
// lacks.
func (s *Server) tryPartial(r *replica, want replication.Request) (st syncStart, ok bool) {
	stream := s.repl.Stream
	d := replication.Decide(want, r.name, s.repl.Identity(), stream.Offset(), stream.Backlog())
	if d.Partial {
		st.cursor, d.Partial = stream.CursorAt(d.From)
	}
	for _, l := range d.Log {
		s.logLine(l)
	}
	if !d.Partial {
		if d.Failed {
			s.repl.syncPartialErr.Add(1)
		}
		return st, false
	}
	s.repl.syncPartialOK.Add(1)
	st.head = []byte("+CONTINUE\r\n")
	if r.about.PSYNC2 {
		st.head = []byte("+CONTINUE " + s.replicationID() + "\r\n")
	}
	return st, true
}

// logLine logs what package replication has to say.
func (s *Server) logLine(l replication.Line) {
	if l.Warning {
		s.log.Warning("%s", l.Text)
		return
	}
	s.log.Notice("%s", l.Text)
}

// attach makes the connection a replica's. One on an event loop leaves it as soon
// as the command has ended.
func (s *Server) attach(c *conn, r *replica) {
	s.disableTracking(c)
	c.Flags |= command.ClientReplica
	c.replica = r
	if k, ok := c.tr.(*stream); ok {
		r.k = k
		r.k.tune()
		return
	}
	c.parked = parkDetach
}

// beginBacklog keeps what changes the data from now on, if that is not done yet.
// What was before is not known, so the history is a new one. The world is stopped.
func (s *Server) beginBacklog() {
	if s.repl.Stream.Backlog().On || s.repl.Replica.Load() {
		return
	}
	id := s.newReplicationID()
	s.repl.Stream.Begin(s.repl.backlogSize.Load())
	s.snaps.RefuseJoins() // what changed since it began is in no stream
	s.log.Notice("Replication backlog created, my new replication IDs are '%s' and '%s'", id, replication.NoID)
}

// newReplicationID begins a history without a past. The world is stopped, or
// nothing changes the stream.
func (s *Server) newReplicationID() string {
	id := replstate.RandomID()
	s.repl.SetIdentity(replication.NewIdentity(id))
	s.repl.askAnew()
	s.aof.rename(id, s.repl.Stream.Offset())
	s.bus.historyBegins()
	return id
}

// newHistory is for a replica that becomes a primary: its data goes its own way
// from here, but whoever followed the same primary can go on with this node. The
// world is stopped.
func (s *Server) newHistory(reason string) {
	r := &s.repl
	now := r.Identity().Shift(replstate.RandomID(), r.Stream.Offset())
	r.SetIdentity(now)
	s.aof.rename(now.ID, r.Stream.Offset())
	r.Stream.MarkSelect()
	r.askAnew()
	s.bus.historyBegins()
	s.watchBacklog()
	s.log.Notice("Setting secondary replication ID to %s, valid up to offset: %d. New replication ID is %s", now.ID2, now.Second, now.ID)
	s.log.Verbose("The replication ID changed because %s", reason)
}
