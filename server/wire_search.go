package server

import (
	"clusternode/command"
	"clusternode/internal/search"
	"clusternode/keyspace"
)

// newSearch creates the service behind the FT commands, and the TS commands that filter by labels.
func newSearch(s *Server) *search.Service {
	return search.New(search.Options{
		Config: s.cfg, Log: s.log, FS: s.fs, Release: Version, KS: s.ks, Env: &s.env, Stopping: s.life.stopping, Loaded: s.life.loaded,
		Fanout: s.net.fanout, CatalogHost: catalogHost{},
		Starting:         func() bool { return !s.life.isLoaded() || s.bus != nil && !s.shared.Status().Ready },
		SpareDisk:        func() int64 { return s.repl.link.Retained().Spare() },
		KeyspaceExecutor: func(x *command.Ctx) *keyspace.Executor { return workerOf(x).x },
		Killed:           func(x *command.Ctx) bool { return connOf(x).killed.Load() },
		Disconnected:     func(x *command.Ctx) func() bool { return connOf(x).proxy.pipe.clientLeft },
	})
}

// postAfterBacklog posts a message when an index or a replica has caught up, or is closed.
func postAfterBacklog(backlog keyspace.Backlog, owner connOwner, m message) {
	<-backlog
	owner.post(m)
}

// awaitBacklog delays the reply of an offloaded write. The command gives up its place in limit
// meanwhile, unless that is nil.
func awaitBacklog(backlog keyspace.Backlog, limit chan struct{}) {
	if limit != nil {
		<-limit
		defer func() { limit <- struct{}{} }()
	}
	<-backlog
}
