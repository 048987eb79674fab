package snapshot

import (
	"sync"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/redislog"
	"clusternode/internal/script"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
)

// Host is what the service needs from the server. No method may wait for the gate.
type Host interface {
	// These are called under the gate.

	// Changes returns the number of changes to the data since the start.
	Changes() int64
	// PersistedReplicationID returns the replication ID for a file that ends at the current offset.
	PersistedReplicationID() string
	// Functions returns the function libraries, and SetFunctions replaces them.
	Functions() *script.Registry
	SetFunctions(*script.Registry)

	// These are called from any goroutine, with or without the gate.

	// PublishedChanges is like Changes, but may lag behind.
	PublishedChanges() int64
	// Recovering reports whether restart recovery is in progress; expired keys are then loaded too.
	Recovering() bool
	// UsedMemory returns used_memory, which an RDB records.
	UsedMemory() int64
	// Load and EventLoops decide whether a snapshot pauses to leave CPU time to clients.
	Load() ClientLoad
	EventLoops() int
	// LoadLibrary compiles a function library of an RDB without installing it. It must copy code.
	LoadLibrary(code []byte) script.StoredLibrary
	// CacheScript adds a script of an RDB to the script cache.
	CacheScript(body []byte)
	// RefuseWrites switches the MISCONF error of a failed background save on or off.
	RefuseWrites(on bool)
	// RefuseLoading switches the LOADING error on or off. With async the old data is still served.
	RefuseLoading(async, on bool)
	// RefusesLoading reports whether either kind of LOADING error is on; the save rules then wait.
	RefusesLoading() bool
}

// Options are the dependencies of a Service. All are required.
type Options struct {
	Keyspace *keyspace.Keyspace
	Config   *config.Config
	Log      *redislog.Logger
	FS       vfs.FS
	Repl     *replstate.State
	Settings *core.Settings // encoding limits and the eviction policy for loaded keys
	Debug    *core.DebugState
	Host     Host
	// Tasks counts the service's goroutines. Wait for it after Stop, before closing the keyspace.
	Tasks *sync.WaitGroup
	// Stopping is closed when shutdown begins. A snapshot that begins later fails.
	Stopping <-chan struct{}
	// Started is what LASTSAVE reports until the first save.
	Started time.Time
	// Persisted, if not nil, is called when an RDB file or the base of an AOF has been written. It must not wait.
	Persisted func()
	// TenantPolicy returns the eviction policy of a tenant's database. Only a keyspace with tenants needs it.
	TenantPolicy func(db int) string
	// Fail ends the node with an error, without saving. Only a synchronous replica needs it.
	Fail func(error)
	// Install, if not nil, is called when an RDB file is complete under the name temp, and must call rename.
	Install func(temp string, rename func() error) error
	// Replica may be nil.
	Replica Replica
	// Successor may be nil.
	Successor Successor
}

// A Successor is a file that a start may load instead of the RDB file: the write log of package appendonly.
type Successor interface {
	// BeginSave is called under the gate when an RDB file for path begins. The file has the stream up to at, which is
	// nil if the file may also have a part of a transaction.
	BeginSave(path string, at *Start) Installer
	// WritesBase reports whether it has requested a snapshot that has not ended.
	WritesBase() bool
	// GiveWay is called when the disk has no room for more than written bytes of the RDB file for path. It reports
	// whether it has deleted files.
	GiveWay(path string, written int64) bool
}

// An Installer is told how one RDB file ends. Exactly one of its methods is called.
type Installer interface {
	// Install is called when the file is complete under the name temp. It must call rename, unless it fails.
	Install(temp string, rename func() error) error
	// Abandon is called when there will be no file.
	Abandon()
}

// Replica is the node's link to its primary. A snapshot must include the writes that it has acknowledged.
type Replica interface {
	// Promised is 0 unless some of those writes have not been applied.
	Promised() int64
	// AwaitApplied waits until they have been, or until cancel is closed.
	AwaitApplied(cancel <-chan struct{}) bool
}

// Service takes the snapshots of one keyspace, and saves and loads its RDB files.
type Service struct {
	// Constant after New.
	persisted func()
	fail      func(error)
	install   func(temp string, rename func() error) error
	replica   Replica
	successor Successor
	ks        *keyspace.Keyspace
	cfg       *config.Config
	log       *redislog.Logger
	fs        vfs.FS
	repl      *replstate.State
	settings  *core.Settings
	debug     *core.DebugState
	host      Host
	tasks     *sync.WaitGroup
	stopping  <-chan struct{}

	tenantPolicy func(db int) string
	indexes      Indexes

	snaps snapshots
	saves saving
	loads loads
}

// New returns an idle service that follows changes to the configuration.
func New(o Options) *Service {
	s := &Service{
		ks: o.Keyspace, persisted: o.Persisted, cfg: o.Config, log: o.Log, fs: o.FS, repl: o.Repl, settings: o.Settings, debug: o.Debug,
		host: o.Host, tasks: o.Tasks, stopping: o.Stopping, tenantPolicy: o.TenantPolicy, indexes: noIndexes{}, replica: o.Replica,
		successor: o.Successor, fail: o.Fail, install: o.Install,
	}
	s.bindSaving(o.Config, o.Started)
	return s
}
