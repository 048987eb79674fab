package server

import (
	"net"
	"strconv"
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/redislog"
	"clusternode/replication"
	"clusternode/slots"
)

// Role changes happen under the gate. The link to the primary is in package replica.

// bindLink connects the link with its directives, and makes the node a replica if
// its configuration says so.
func (s *Server) bindLink() {
	s.initLink()
	s.apply(func() error { s.judgeData(); return nil }, "replica-read-only", "replica-serve-stale-data")
	s.cfg.HookAll(func() error { s.warnOfAsyncDirectives(); return nil }, asyncDirectives...)
	if _, _, ok := s.repl.link.Primary(); ok {
		s.becomeReplica()
		s.judgeData()
	}
}

// becomeReplica marks the node as a replica.
func (s *Server) becomeReplica() {
	s.repl.Replica.Store(true)
	s.judgeExpiry()
	s.log.SetRole(redislog.Replica)
	s.repl.reportRole()
}

// asyncDirectives let a replica differ from its primary if they are no. The replica of a synchronous shard must not.
var asyncDirectives = []string{"replica-read-only", "replica-ignore-maxmemory"}

func (s *Server) isSynchronousReplica() bool { return denial(s.denials.Load())&denyMemberWrites != 0 }

func (s *Server) setSynchronousReplica(is bool) {
	was := s.isSynchronousReplica()
	s.deny(denyMemberWrites, is)
	if !was {
		s.warnOfAsyncDirectives()
	}
}

func (s *Server) warnOfAsyncDirectives() {
	for _, name := range asyncDirectives {
		if s.isSynchronousReplica() && !s.cfg.Bool(name) {
			s.log.Warning("'%s no' has no effect, because this replica must keep every acknowledged write. "+
				"To use it, set cluster-durability async on all nodes", name)
		}
	}
}

// judgeData decides what the node refuses for being a replica.
func (s *Server) judgeData() {
	replica := s.repl.Replica.Load()
	s.deny(denyWrites, replica && s.cfg.Bool("replica-read-only"))
	s.deny(denyStale, replica && !s.repl.link.Up() && !s.cfg.Bool("replica-serve-stale-data"))
	s.repl.primary.CountGoodReplicas()
}

// followsClient reports whether a client that wants to become a replica is the node's
// own primary. Two nodes that were told to follow each other may both find the other's
// link up for a moment, and would be content with that for ever.
func (r *replicationState) followsClient(addr string, about *replication.Replconf) bool {
	ip, _, _ := net.SplitHostPort(addr)
	return about != nil && r.link.IsPrimary(ip, about.IP, about.Port)
}

// follow makes the node a replica of a primary. If it is that already, nothing
// happens. why is for the log.
func (s *Server) follow(host string, port int, why string) {
	if h, p, _ := s.repl.link.Primary(); p == port && strings.EqualFold(h, host) {
		return
	}
	s.repl.link.PrepareLeave()
	s.ks.Gate(func() {
		if s.followLocked(host, port) && why != "" {
			s.log.Notice("REPLICAOF %s:%d enabled (%s)", host, port, why)
		}
	})
}

// followLocked is follow for a caller that has stopped the world. It reports
// whether something changed.
func (s *Server) followLocked(host string, port int) bool {
	if h, p, ok := s.repl.link.Primary(); ok && p == port && strings.EqualFold(h, host) {
		return false
	}
	was := s.repl.Replica.Load()
	s.repl.link.Leave()
	s.unblockAll(redirectTo(host, port))
	s.resignAsPrimary()
	s.becomeReplica()
	s.throttleForAOF() // a pause for the disk would hold back the primary's stream
	if !was {
		s.repl.link.ResumeFromOwnData()
	}
	s.noteFollowed(host, strconv.Itoa(port))
	s.repl.link.Follow(host, port)
	s.judgeData()
	return true
}

// followNobody makes the node a primary, which goes on with its data under a
// history of its own. why is for the log. unless may be nil, and is called under the gate.
func (s *Server) followNobody(why string, unless func() bool) {
	s.repl.link.PrepareLeave()
	s.ks.Gate(func() {
		if unless != nil && unless() {
			return
		}
		if s.followNobodyLocked() && why != "" {
			s.log.Notice("MASTER MODE enabled (%s)", why)
		}
	})
	if s.bus != nil {
		s.bus.apply()
	}
}

// followNobodyLocked is followNobody for a caller that has stopped the world. It
// reports whether something changed.
func (s *Server) followNobodyLocked() bool {
	if !s.repl.Replica.Load() {
		return false
	}
	s.repl.link.Leave()
	s.repl.link.Forget()
	s.noteAlone(0, nil, s.repl.Stream.Offset()) // other replicas may lack what it has applied
	s.noteFollowed("no", "one")
	if s.repl.PositionKnown() { // it has no backlog if it has only loaded its files, and a later one would erase their replication ID
		s.repl.Stream.Begin(s.cfg.Int("repl-backlog-size"))
	}
	s.repl.primary.ShiftID("the node is no longer a replica")
	s.repl.link.AcceptDivergedData()
	if s.repl.Strayed.Swap(false) {
		s.repl.Replaced.Store(true) // its replicas lack those writes, and archive-url may be set later
		s.aof.RewriteStrayed()
	}
	s.repl.primary.DisconnectReplicas("the node became a primary")
	s.repl.Replica.Store(false)
	s.aof.SetHollow(false)
	s.throttleForAOF()
	if s.bus != nil {
		s.reconcileInherited()
	}
	s.judgeExpiry()
	s.log.SetRole(redislog.Primary)
	s.repl.reportRole()
	s.judgeData()
	return true
}

// noteFollowed keeps whom the node follows for CONFIG REWRITE. In a cluster that is
// not the configuration's affair.
func (s *Server) noteFollowed(words ...string) {
	if s.bus == nil {
		s.cfg.Note("replicaof", words...)
	}
}

// setIdentity changes it; the world is stopped.
func (s *Server) setIdentity(id replication.Identity) {
	s.repl.SetIdentity(id)
	s.aof.Rename(id.ID, s.repl.Stream.Offset())
}

// errDemoted is for clients whose command was under way when the node became a replica.
const errDemoted = errtext.Demoted

// errBecameReplica replaces errDemoted for a command that another node sends again.
const errBecameReplica = "TRYAGAIN The node has become a replica"

// unblockAll ends the waits of all clients when a primary becomes a replica: what
// they wait for may never come here. redirect is the error for those that understand it.
func (s *Server) unblockAll(redirect string) {
	reply, table := errorReply(errDemoted), s.table.Load()
	for db := range s.ks.AllDBs() {
		for _, slot := range s.ks.WaitedSlots(db) {
			moved := table != nil && table.Owner(slot) != slots.NoNode && table.Owner(slot) != table.Myself()
			for _, o := range s.ks.BlockedIn(db, slot, nil) {
				if b := o.(*blocking); b.kind.forwarded {
					s.endWait(b, errorReply(errBecameReplica))
				} else if moved { // redirectBlocked may not have come to it yet
					to := table.Node(table.Owner(slot))
					s.endWait(b, errorReply(b.kind.redirectError(slots.Moved, slot, to, b.c.Listener, b.flags)))
				} else if b.flags&core.ClientRedirects != 0 && s.bus == nil {
					s.endWaitAndClose(b, errorReply(redirect))
				} else {
					s.endWaitAndClose(b, reply)
				}
			}
		}
	}
	s.endAckWaits(reply)
}
