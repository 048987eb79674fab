package search

import (
	"strconv"

	"clusternode/config"
	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/bylabel"
	"clusternode/internal/redislog"
	"clusternode/internal/search/execute"
	"clusternode/internal/search/index"
	"clusternode/internal/search/indexer"
	"clusternode/internal/search/manage"
	"clusternode/internal/search/settings"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
)

// Options are what search needs from its node.
type Options struct {
	Config      *config.Config
	Log         *redislog.Logger
	FS          vfs.FS
	Release     string // the server's version
	KS          *keyspace.Keyspace
	Fanout      *fanout.Node
	CatalogHost manage.Host
	// Env is complete only when the node starts.
	Env      *core.Env
	Stopping <-chan struct{}
	// Killed reports whether the client of a command has been killed.
	Killed func(*core.Ctx) bool
	// Disconnected is execute.Options.Disconnected.
	Disconnected func(*core.Ctx) func() bool
	// KeyspaceExecutor returns that of the worker which runs a command.
	KeyspaceExecutor func(*core.Ctx) *keyspace.Executor
	// Loaded is closed when the node has loaded its data.
	Loaded <-chan struct{}
	// Starting is indexer.Options.Starting.
	Starting func() bool
	// SpareDisk is indexer.Files.Spare.
	SpareDisk func() int64
}

// Service is the search of one node.
type Service struct {
	Settings    *settings.Settings
	Indexer     *indexer.Indexer
	Executor    *execute.Executor
	Definitions *manage.Manager

	options  Options
	series   *bylabel.Service
	handlers map[string]core.Handler
}

// maxValueGap keeps the positions of a document below 1<<31.
const maxValueGap = 1000

// New creates the service.
func New(o Options) *Service {
	s := &Service{Settings: settings.New(o.Config), options: o, handlers: map[string]core.Handler{}}
	gap := max(o.Config.Int("search-multi-text-slop"), 1) // as in Redis, two words never share a position
	if gap > maxValueGap {
		o.Log.Warning("search-multi-text-slop %d is too high, so %d is used", gap, maxValueGap)
		gap = maxValueGap
	}
	release := o.Release
	if gap != index.DefaultValueGap {
		release += " gap " + strconv.FormatInt(gap, 10)
	}
	s.Indexer = indexer.New(indexer.Options{
		KS: o.KS, Settings: s.Settings, Loaded: o.Loaded, Starting: o.Starting, Overfull: s.overfull, ValueGap: uint32(gap),
		Files: &indexer.Files{FS: o.FS, Config: o.Config, Log: o.Log, Release: release, Spare: o.SpareDisk},
	})
	s.wireCatalog()
	s.wireExecute()
	s.wireSeries()
	return s
}

// Handlers returns the handlers of the commands by their full names.
func (s *Service) Handlers() map[string]core.Handler { return s.handlers }

// overfull reports whether memory exceeds a limit by half. The margin lets a full node rebuild its indexes.
func (s *Service) overfull(db int) bool {
	env, ks := s.options.Env, s.options.KS
	if t := env.Tenants.OfDB(db); t != nil {
		def := t.Definition()
		if limit := env.TenantLimit(def); limit > 0 && ks.TenantMemory(def.Number)-limit > limit/2 {
			return true
		}
	}
	limit := env.Settings.MaxMemory.Load()
	return limit > 0 && !env.Node.Replica() && ks.UsedMemory()-ks.PendingFree()-limit > limit/2
}

// Close releases all indexes. No command may be running.
func (s *Service) Close() {
	s.Executor.Close()
	s.series.Close()
	if s.options.Config.Bool("appendonly") { // otherwise the final save has asked for it
		s.Indexer.Save()
	}
	s.Indexer.Close()
}
