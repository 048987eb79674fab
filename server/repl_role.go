package server

import (
	"strconv"

	"clusternode/command"
	"clusternode/replication/primary"
)

// WatchRole calls f with the node's replication role now, and again whenever the node is promoted or
// starts to replicate a primary. Call it before Start. All commands wait while f runs, so f must be
// quick and must not call the server.
func (s *Server) WatchRole(f func(replica bool)) {
	s.link.roleWatchers = append(s.link.roleWatchers, f)
	f(s.repl.Replica.Load())
}

func (s *Server) reportRole() {
	for _, f := range s.link.roleWatchers {
		f(s.repl.Replica.Load())
	}
}

// handleRole is ROLE: what the node is, and who is at the other end.
func (s *Server) handleRole(x *command.Ctx) {
	if v := s.primaryView(); v.follows {
		x.W.Array(5)
		x.W.BulkString("slave")
		x.W.BulkString(v.host)
		x.W.Int(int64(v.port))
		x.W.BulkString(v.state.String())
		offset := int64(-1)
		if v.state == linkConnected {
			offset = v.offset
		}
		x.W.Int(offset)
		return
	}
	var online []primary.ReplicaStatus
	for _, r := range s.primary.Replicas() {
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
