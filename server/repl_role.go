package server

import (
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/replication/primary"
	"clusternode/replication/replica"
)

// WatchRole calls f with the node's replication role now, and again whenever the node is promoted or
// starts to replicate a primary. Call it before Start. All commands wait while f runs, so f must be
// quick and must not call the server.
func (s *Server) WatchRole(f func(replica bool)) {
	s.repl.roleWatchers = append(s.repl.roleWatchers, f)
	f(s.repl.Replica.Load())
}

func (r *replicationState) reportRole() {
	for _, f := range r.roleWatchers {
		f(r.Replica.Load())
	}
}

// handleRole is ROLE: what the node is, and who is at the other end.
func (s *Server) handleRole(x *core.Ctx) {
	if v := s.info.PrimaryLink(); v.Follows && !scopeOf(x).standalone {
		x.W.Array(5)
		x.W.BulkString("slave")
		x.W.BulkString(v.Host)
		x.W.Int(int64(v.Port))
		x.W.BulkString(v.State.String())
		offset := int64(-1)
		if v.State == replica.Connected {
			offset = v.Offset
		}
		x.W.Int(offset)
		return
	}
	var online []primary.ReplicaStatus
	for _, r := range s.repl.primary.Replicas() {
		if st := r.Status(); st.Online {
			online = append(online, st)
		}
	}
	x.W.Array(3)
	x.W.BulkString("master")
	x.W.Int(s.repl.Stream.Offset())
	x.W.Array(len(online))
	for _, r := range online {
		x.W.Array(3)
		x.W.BulkString(r.IP)
		x.W.BulkString(strconv.Itoa(r.Port))
		x.W.BulkString(strconv.FormatInt(r.Acked, 10))
	}
}
