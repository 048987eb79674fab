package server

import (
	"cmp"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/replication"
	"clusternode/replication/failover"
	"clusternode/replication/primary"
	"clusternode/replication/replstate"
	"clusternode/resp"
)

// handleSync is PSYNC replid offset [FAILOVER], and SYNC, its elder. The world is
// stopped.
func (s *Server) handleSync(x *core.Ctx) {
	c := connOf(x)
	if c.Has(core.ClientReplica | core.ClientMonitor) {
		return // as Redis does
	}
	psync := x.Spec.Name == "psync"
	if psync && len(x.Args) > 3 && strings.EqualFold(string(x.Args[3]), "failover") {
		if text := s.takeOver(c, x.Args[1]); text != "" {
			x.W.Error(text)
			return
		}
	}
	if psync && s.reportPSYNC(c, x.Args[1:]) {
		x.W.Error(errtext.ReplicaIsAhead)
		return
	}
	if text := s.refuseSync(x, c); text != "" {
		x.W.Error(text)
		return
	}
	r := s.repl.primary.NewReplica(c.extra().replconf, c.addr, !psync,
		func() { c.owner.post(message{kind: messageHangUp, c: c}) })
	r.ClientID = c.ID
	if text := s.repl.primary.RefuseForTypes(r); text != "" {
		x.W.Error(text)
		return
	}
	s.log.Notice("Replica %s asks for synchronization", r.Name())
	var want *replication.Request
	if psync {
		request, _, problem := replication.ParsePSYNC(x.Args[1:])
		if problem != "" {
			s.log.Warning("Replica %s asks for synchronization but with a wrong offset", r.Name())
			x.W.Error(problem)
			return
		}
		want = &request
		r.Covered = s.hasWritesOf(c.extra().replconf, request)
	}
	if s.repl.Replica.Load() && s.repl.link.Diverged() != "" && !continuesStream(&s.repl.State, want) {
		x.W.Error(errDivergedSource)
		return
	}
	s.attach(c, r)
	s.repl.primary.Sync(r, want)
	s.recordReplica(c)
}

// errDivergedSource refuses a snapshot that would have the primary's replication ID and offset, but not its data. Replicas
// retry after NOMASTERLINK.
const errDivergedSource = "NOMASTERLINK This replica has diverged from its master, and sends no snapshot until its own full resynchronization"

// continuesStream reports whether the backlog allows the partial resynchronization want, which may be nil.
func continuesStream(repl *replstate.State, want *replication.Request) bool {
	return want != nil && replication.Decide(*want, "", repl.Identity(), repl.Stream.Offset(), repl.Stream.Backlog()).Partial
}

// refuseSync is why the client cannot become a replica now, "" if it can.
func (s *Server) refuseSync(x *core.Ctx, c *conn) string {
	_, goroutines := c.tr.(*stream)
	about := c.extra().replconf
	switch {
	case s.repl.failover.State() == failover.InProgress:
		return "NOMASTERLINK Can't SYNC while failing over"
	case s.recovering(), s.repl.link.Edited() && !s.repl.Replica.Load(): // it may have less than the replica
		return resp.ErrLoading
	case s.repl.Replica.Load() && (!s.repl.link.Up() || s.repl.followsClient(c.addr, about)):
		return "NOMASTERLINK Can't SYNC while not connected with my master"
	case len(x.W.Buf) > 0 || c.held.n > 0 || !goroutines && c.out.Len() > 0: // what a goroutine still writes comes first anyway
		return "ERR SYNC and PSYNC are invalid with pending output"
	case about != nil && about.Filtered() && !about.EOF:
		return "ERR Filtered replica requires EOF capability"
	}
	if s.bus == nil {
		return ""
	}
	return cmp.Or(s.bus.RefuseReplica(about), s.refuseMember(about), s.refuseFewerDatabases(about))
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
	case s.repl.link.Diverged() != "":
		return "ERR PSYNC FAILOVER can't be sent to a replica that has diverged from its master."
	}
	s.promote("failover request from '" + c.view(s).String() + "'")
	return ""
}

// attach makes the connection a replica's. One on an event loop leaves it as soon
// as the command has ended.
func (s *Server) attach(c *conn, r *primary.Replica) {
	s.tracking.Disable(&c.track, &c.Client)
	c.Flags |= core.ClientReplica
	c.replica = r
	if k, ok := c.tr.(*stream); ok {
		s.repl.primary.Tune(k.nc)
		return
	}
	c.park(parkDetach)
}
