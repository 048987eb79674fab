package primary

import (
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
)

// Host is what a Primary needs from the server. Unless a method says otherwise, any goroutine may call it, with or
// without the gate, and it must not wait for the gate.
type Host interface {
	// Started reports whether the server serves clients yet.
	Started() bool
	// CronPaused reports DEBUG PAUSE-CRON.
	CronPaused() bool
	// InKeyspace calls f with the gate kept out. It waits for the gate, and is never called under it.
	InKeyspace(f func())
	// Draining reports whether a failover or a shutdown waits for replicas to reach the end of the stream.
	Draining() bool
	// IDChanged announces the replication ID of the stream after offset. It is called under the gate, or while
	// nothing changes the stream.
	IDChanged(id string, offset int64)

	// RefuseWrites switches the NOREPLICAS error on or off, and RefusesWrites reports whether it is on.
	RefuseWrites(on bool)
	RefusesWrites() bool

	// AOFEnabled and AOFSynced describe the local AOF: whether it is on, and the stream offset that is fsynced.
	// They are called with a short mutex held.
	AOFEnabled() bool
	AOFSynced() int64
	// EndWait replies to the client of a wait that is satisfied.
	EndWait(*AckWait)

	// BarrierAdvanced tells the reply barrier that a Sender's cleared offset may have grown.
	BarrierAdvanced()
}

// Options are the dependencies of a Primary. They are required unless they may be nil.
type Options struct {
	Keyspace  *keyspace.Keyspace
	Config    *config.Config
	Log       *redislog.Logger
	FS        vfs.FS
	Repl      *replstate.State
	Snapshots *snapshot.Service
	Host      Host
	// BarrierAwaited is set while replies wait at the barrier. Host.BarrierAdvanced is called only then, so that
	// an ordinary write to a replica makes no call to the Host.
	BarrierAwaited *atomic.Bool
	// Tasks counts the cron's goroutine, which ends when Stopping is closed.
	Tasks    *sync.WaitGroup
	Stopping <-chan struct{}
	// Started is the origin of monotonic times.
	Started time.Time
	// AOF reports whether the AOF cannot be written, which frees the disk buffers. It may be nil.
	AOF interface{ AOFFailing() bool }
}

// Primary serves the replicas of a node.
type Primary struct {
	// Constant after New.
	ks       *keyspace.Keyspace
	cfg      *config.Config
	log      *redislog.Logger
	fs       vfs.FS
	repl     *replstate.State
	snaps    *snapshot.Service
	host     Host
	awaited  *atomic.Bool
	tasks    *sync.WaitGroup
	stopping <-chan struct{}
	start    time.Time
	cluster  bool
	replicaSettings

	senders    atomic.Pointer[[]*Sender] // allSenders without the standbys; immutable, and replaced under sendersMu
	sendersMu  sync.Mutex
	allSenders []*Sender // guarded by sendersMu

	standbyMu sync.Mutex
	isStandby func(nodeID string) bool // guarded by standbyMu; nil outside a cluster

	replicas replicas  // those who follow this node
	queue    syncQueue // those of them that wait for a snapshot
	acks     ackBook
	extended extendedWrites
	types    typeGuard

	disk        *diskBudget                 // constant
	syncFailure atomic.Pointer[syncFailure] // the last one

	askMu   sync.Mutex
	askedAt int64 // guarded by askMu: offset behind the last GETACK

	// Counters of INFO stats.
	syncFull, syncPartialOK, syncPartialErr, netOut atomic.Int64

	spooled atomic.Int64 // bytes of snapshots that replicas have still to get
}

// replicaSettings are the directives about replicas.
type replicaSettings struct {
	timeout      config.Var // repl-timeout, s
	pingPeriod   config.Var // repl-ping-replica-period, s
	backlogSize  config.Var // repl-backlog-size, bytes
	backlogTTL   config.Var // repl-backlog-ttl, s
	diskless     config.Var // repl-diskless-sync
	syncDelay    config.Var // repl-diskless-sync-delay, s
	syncReplicas config.Var // repl-diskless-sync-max-replicas
	noDelayOff   config.Var // repl-disable-tcp-nodelay
	minReplicas  config.Var // min-replicas-to-write
	maxLag       config.Var // min-replicas-max-lag, s
}

// New returns a Primary without replicas. Call CountGoodReplicas once, and again whenever the role or a
// min-replicas directive changes.
func New(o Options) *Primary {
	c := o.Config
	p := &Primary{
		ks: o.Keyspace, cfg: c, log: o.Log, fs: o.FS, repl: o.Repl, snaps: o.Snapshots, host: o.Host, awaited: o.BarrierAwaited,
		tasks: o.Tasks, stopping: o.Stopping, start: o.Started, cluster: c.Bool("cluster-enabled"), acks: newAckBook(), disk: newDiskBudget(o),
		replicaSettings: replicaSettings{
			timeout: c.Var("repl-timeout"), pingPeriod: c.Var("repl-ping-replica-period"),
			backlogSize: c.Var("repl-backlog-size"), backlogTTL: c.Var("repl-backlog-ttl"),
			diskless: c.Var("repl-diskless-sync"), syncDelay: c.Var("repl-diskless-sync-delay"), syncReplicas: c.Var("repl-diskless-sync-max-replicas"),
			noDelayOff:  c.Var("repl-disable-tcp-nodelay"),
			minReplicas: c.Var("min-replicas-to-write"), maxLag: c.Var("min-replicas-max-lag"),
		},
	}
	p.types.init(c)
	return p
}

// sinceStart is the monotonic time, ns since p.start.
func (p *Primary) sinceStart() int64 { return int64(time.Since(p.start)) }
