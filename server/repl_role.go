package server

import (
	"strconv"

	"clusternode/command"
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
	var online []*replica
	for _, r := range s.repl.replicas.all() {
		if r.is(replicaOnline) {
			online = append(online, r)
		}
	}
	x.W.Array(3)
	x.W.BulkString("master")
	x.W.Int(s.repl.Stream.Offset())
	x.W.Array(len(online))
	for _, r := range online {
		x.W.Array(3)
		x.W.BulkString(r.ip)
		x.W.BulkString(strconv.Itoa(r.about.Port))
		x.W.BulkString(strconv.FormatInt(r.acked.Load(), 10))
	}
}
