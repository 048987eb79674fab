package appendonly

import (
	"sync"
	"sync/atomic"

	"clusternode/config"
	"clusternode/internal/observe/latency"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/replication/replstate"
)

// Options are what an AOF needs. All fields but Clearing are required.
type Options struct {
	Config    *config.Config
	Log       *redislog.Logger
	FS        vfs.FS
	Repl      *replstate.State
	Snapshots *snapshot.Service
	Latency   *latency.Tracker
	Host      Host
	Archive   Archive

	// ProofPath is the file of a bootProof or a shutdown's proof. It is "" outside a cluster.
	ProofPath string
	// Promised returns the offset that the node has acknowledged as a replica but not applied, or 0. It must not wait.
	Promised func() int64

	// Clearing is called with the next result of ClearedOffset, before any reply is released for it.
	Clearing func(offset int64)

	// Awaited is true while the owner of a held reply sleeps. Host.Advanced is called only then. Whoever sets it
	// must read ClearedOffset afterwards, or it may miss an advance.
	Awaited *atomic.Bool
	// FlushSleep is the delay of DEBUG AOF-FLUSH-SLEEP, in ns.
	FlushSleep *atomic.Int64
	// Tasks counts background goroutines. Wait for it before Close.
	Tasks *sync.WaitGroup
	// Stopping is closed when the node begins to shut down.
	Stopping <-chan struct{}
}

// Host is the node that owns the AOF. Its methods may be called with the writer's lock held, and while the gate
// is held: Attach and CONFIG SET run under it. They must not take the gate or a slot lock, or wait for the writer.
type Host interface {
	// Advanced is called when ClearedOffset may have grown.
	Advanced()
	// Synced is called when AOF.Synced has been updated after an fsync.
	Synced()
	// RefuseWrites is called with the reason when the file cannot be written, and with nil when it can again.
	RefuseWrites(why error)
	// Disabled is called before and after the writer stops. Clients that wait for an fsync must get an error.
	Disabled()

	// RefusesLoading reports whether clients get LOADING, also if the old data is served during a load.
	RefusesLoading() bool
	// Clustered reports whether the node has cluster support.
	Clustered() bool
	// Recovering reports whether the node is a restarted primary whose replicas may have newer data.
	Recovering() bool
	// PersistedReplicationID is the replication ID to record in a file.
	PersistedReplicationID() string
}
