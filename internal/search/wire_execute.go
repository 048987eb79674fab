package search

import (
	"maps"

	"clusternode/internal/command/core"
	"clusternode/internal/search/execute"
	"clusternode/internal/search/manage"
)

func init() { core.RegisterFamily(manage.Queries) }

func (s *Service) wireExecute() {
	s.Executor = execute.New(execute.Options{
		Catalog:       s.Definitions,
		Indexer:       s.Indexer,
		Fanout:        s.options.Fanout,
		Settings:      s.Settings,
		Fits:          s.cursorsFit,
		ChargeCursors: s.cursorAccounts(),
		Killed:        s.options.Killed, Disconnected: s.options.Disconnected, Stopping: s.options.Stopping,
	})
	s.Definitions.TrackCursors(s.Executor)
	maps.Copy(s.handlers, s.Executor.Handlers())
}
