package search

import (
	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/fanout"
	"clusternode/internal/redislog"
	"clusternode/internal/search/settings"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
)

// Options are what search needs from its node.
type Options struct {
	Config *config.Config
	Log    *redislog.Logger
	FS     vfs.FS
	KS     *keyspace.Keyspace
	Fanout *fanout.Node
	// Env is complete only when the node starts.
	Env      *command.Env
	Stopping <-chan struct{}
}

// Service is the search of one node.
type Service struct {
	Settings *settings.Settings

	options  Options
	handlers map[string]command.Handler
}

// New creates the service.
func New(o Options) *Service {
	s := &Service{Settings: settings.New(o.Config), options: o, handlers: map[string]command.Handler{}}
	return s
}

// Handlers returns the handlers of the FT commands by their full names.
func (s *Service) Handlers() map[string]command.Handler { return s.handlers }

// Close releases all indexes. No command may be running.
func (s *Service) Close() {
}
