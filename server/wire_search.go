package server

import (
	"clusternode/internal/command/core"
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
		KeyspaceExecutor: func(x *core.Ctx) *keyspace.Executor { return workerOf(x).x },
		Killed:           func(x *core.Ctx) bool { return connOf(x).killed.Load() },
		Disconnected:     func(x *core.Ctx) func() bool { return connOf(x).proxy.pipe.clientLeft },
	})
}
