package server

import (
	"clusternode/internal/command/core"
	"clusternode/replication"
)

// handleReplconf is REPLCONF option value ...: what a replica says about itself
// before PSYNC, and how far it is afterwards.
func (s *Server) handleReplconf(x *core.Ctx) {
	c := connOf(x)
	if !c.Has(core.ClientPrimary) && s.repl.link.Verifier().Replconf(x.W, x.Args) {
		return
	}
	if c.extra().replconf == nil {
		c.extra().replconf = new(replication.Replconf)
	}
	do, problem := c.extra().replconf.Parse(x.Args[1:], c.replica != nil)
	switch {
	case problem != "":
		x.W.Error(problem)
	case do == replication.ReplconfReply:
		x.W.OK()
	case do == replication.ReplconfAcked:
		c.replica.NoteIndexes(x.Args)
		c.replica.NoteCompression(x.Args)
		s.repl.primary.Acknowledged(c.replica, c.extra().replconf.Ack, c.extra().replconf.FAck)
		s.repl.primary.Received(c.replica, c.extra().replconf.RAck)
		if c.extra().replconf.Resigned && s.cfg.Int("cluster-min-in-sync-replicas") == 0 {
			s.repl.primary.Resigned(c.replica)
		}
		if mismatch := s.repl.link.Verifier().Acknowledged(x.Args); mismatch {
			s.repl.archive.RenewBase()
		}
	}
}
