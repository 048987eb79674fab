package server

import (
	"clusternode/internal/search"
	"clusternode/keyspace"
)

// newSearch creates the service behind the FT commands.
func newSearch(s *Server) *search.Service {
	return search.New(search.Options{
		Config: s.cfg, Log: s.log, FS: s.fs, KS: s.ks, Env: &s.env, Stopping: s.life.stopping,
		Fanout: s.net.fanout,
	})
}

// postAfterBacklog posts a message when an index has caught up, or is closed.
func postAfterBacklog(backlog keyspace.Backlog, owner connOwner, m message) {
	<-backlog
	owner.post(m)
}
