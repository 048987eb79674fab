package replica

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/appendonly"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/verify"
	"clusternode/internal/vfs"
	"clusternode/keyspace"
	"clusternode/replication"
	"clusternode/replication/failover"
	"clusternode/replication/replstate"
)

// A node that follows a primary has a follower: a goroutine that connects,
// receives what it lacks and applies what comes then (follow.go). Whom to
// follow changes under the gate, and so does everything that a follower changes:
// one that was told to stop (over) touches nothing any more, even if it needs a
// while to notice.

// State is how far the link to the primary is.
type State int32

// The states, in the order in which a link passes through them.
const (
	None State = iota // nobody is followed
	Connect
	Connecting
	Handshake
	Sync
	Connected
)

// String is the word of ROLE.
func (t State) String() string {
	return [...]string{"none", "connect", "connecting", "handshake", "sync", "connected"}[t]
}

// Link is the node's link to its primary. Before Init it is a link to nobody.
type Link struct {
	// RetryEvery is the time between two attempts to connect. Change it only before the first.
	RetryEvery time.Duration

	// Constant after Init.
	ks       *keyspace.Keyspace
	cfg      *config.Config
	log      *redislog.Logger
	fs       vfs.FS
	repl     *replstate.State
	snaps    *snapshot.Service
	aof      *appendonly.AOF
	writeLog *appendonly.WriteLog
	failover *failover.Failover
	node     Host
	data     Dataset
	tasks    *sync.WaitGroup
	stopping <-chan struct{}
	start    time.Time
	// replica-ignore-disk-write-errors and propagation-error-behavior; constant.
	ignoresDisk, minds config.Var

	// For receipts.go.
	indexNotice func(string) string   // constant after Init; may be nil
	compresses  func() bool           // likewise
	queueLimit  func() int64          // constant after Init; may be nil
	activity    func() (int64, bool)  // likewise
	input       atomic.Pointer[Input] // of the current connection, or nil
	awaited     atomic.Int32          // the calls of AwaitApplied that are waiting

	// For retain.go; constant after Init.
	retained        *retained.Store
	servedElsewhere func() bool
	leftShard       func() bool

	beforeFullSync  func(context.Context) // constant after Init; may be nil
	shuttingDown    func() bool           // likewise
	availableMemory func() int64          // osproc.AvailableMemory, except in tests
	spareMemory     func() int64          // the function of that name, except in tests
	storesInMemory  func() bool           // a snapshot on its way to the disk takes memory too

	// resumes: data, identity and the stream's offset fit together, so that a
	// primary may be asked to go on from there. Changed under the gate.
	resumes atomic.Bool

	mu sync.Mutex
	// guarded by mu; changed under the gate
	follows  bool
	host     string
	port     int
	peer     string    // IP address of the last connection
	follower *follower // nil before the start's load has ended

	state     atomic.Int32 // a State
	heard     atomic.Int64 // when the data was last current, ns since l.start; see data_age.go
	downSince atomic.Int64 // unix seconds; 0: it was never up
	unapplied atomic.Int64 // bytes that came and are not applied yet
	sync      syncProgress
	failure   atomic.Pointer[failure] // nil since the link was up, or since the primary changed

	cluster Cluster                // nil outside a cluster; constant after Start
	refusal atomic.Pointer[string] // why the node keeps its data, see guard.go

	diverged divergence
	resync   selfResync
	verifier *verify.Service         // constant after Init
	aofStats func() appendonly.Stats // constant after Init

	expiries ownExpiries // of a writable replica
}

// syncProgress is how far a full resynchronization is.
type syncProgress struct {
	size  atomic.Int64 // of the payload, bytes; -1 unknown
	read  atomic.Int64
	heard atomic.Int64 // ns since l.start

	completed atomic.Int64 // since the start

	replacing sync.Mutex // held while the data may be only on disk, see sync_replace.go; taken before the gate
}

// FullSyncs counts the full resynchronizations that have replaced the data.
func (l *Link) FullSyncs() int64 { return l.sync.completed.Load() }

func (l *Link) set(t State) { l.state.Store(int32(t)) }

// State is how far the link is.
func (l *Link) State() State { return State(l.state.Load()) }

// Init connects the link to its node. If the directive replicaof names a primary, Start connects to it.
func (l *Link) Init(o Options) {
	l.ks, l.cfg, l.log, l.fs, l.repl = o.Keyspace, o.Config, o.Log, o.FS, o.Repl
	l.snaps, l.failover, l.node, l.data = o.Snapshots, o.Failover, o.Host, o.Dataset
	l.tasks, l.stopping, l.start = o.Tasks, o.Stopping, o.Started
	l.aof, l.aofStats, l.writeLog = o.AOF, o.AOFStats, o.WriteLog
	l.retained = retained.Open(o.Config, o.Log)
	l.servedElsewhere = o.ServedElsewhere
	l.leftShard = o.LeftShard
	l.resync.piloted = o.Piloted
	l.beforeFullSync = o.BeforeFullSync
	l.availableMemory = osproc.AvailableMemory
	l.spareMemory = spareMemory
	l.storesInMemory = func() bool { return vfs.InMemory(l.cfg.String("dir")) }
	l.shuttingDown = o.ShuttingDown
	l.queueLimit = o.QueueLimit
	l.activity = o.ClientActivity
	l.indexNotice, l.compresses = o.IndexNotice, o.Compresses
	l.loadMarker()
	l.verifier = l.newVerifier(o.Leading)
	l.RetryEvery = time.Second // as Redis
	l.ignoresDisk, l.minds = l.cfg.Var("replica-ignore-disk-write-errors"), l.cfg.Var("propagation-error-behavior")
	if at := l.cfg.Strings("replicaof"); len(at) == 2 {
		l.follows, l.host = true, at[0]
		l.port, _ = strconv.Atoi(at[1]) // the directive's codec wrote it
		l.set(Connect)
	}
}

// sinceStart is the monotonic time, ns since l.start.
func (l *Link) sinceStart() int64 { return int64(time.Since(l.start)) }

// Resumes reports whether the node may ask a primary for a partial resynchronization.
func (l *Link) Resumes() bool { return l.resumes.Load() }

// AllowResume records that loaded data came with its replication ID and offset. The caller holds the gate.
func (l *Link) AllowResume() { l.resumes.Store(true) }

// Joined reports whether the link to the current primary is up, or has been.
func (l *Link) Joined() bool { return l.State() == Connected || l.downSince.Load() != 0 }

// IsPrimary reports whether a client is the node's primary, given the IP address that it connects
// from, the address that it announces, if any, and its listening port.
func (l *Link) IsPrimary(ip, announced string, port int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.follows && port == l.port && (ip == l.peer || announced != "" && announced == l.host)
}

// Up reports whether the primary's stream flows.
func (l *Link) Up() bool { return l.State() == Connected }

// Primary is whom the node follows.
func (l *Link) Primary() (host string, port int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.host, l.port, l.follows
}

// Start begins to follow the configured primary, when the start's load
// has ended.
func (l *Link) Start() {
	l.tasks.Go(func() { l.verifier.Run(l.stopping) })
	l.ks.Gate(func() {
		if !l.repl.Replica.Load() && !l.Edited() { // edited data waits for the end of restart recovery
			l.AcceptDivergedData()
		}
		if host, port, ok := l.Primary(); ok && l.follower == nil {
			l.newFollower(host, port, false)
		}
	})
}

// Stop ends the link for good.
func (l *Link) Stop() {
	l.mu.Lock()
	f := l.follower
	l.mu.Unlock()
	if f != nil {
		f.halt()
	}
}

// Done returns a channel that is closed when the current follower has ended, or nil if there is none.
func (l *Link) Done() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.follower == nil {
		return nil
	}
	return l.follower.done
}

// ResumeFromOwnData lets a demoted primary ask for a partial resynchronization. The caller holds the gate.
func (l *Link) ResumeFromOwnData() {
	l.log.Notice("Before turning into a replica, using my own master parameters to synthesize a cached master: I may be able to synchronize with the new master with just a partial transfer.")
	l.resumes.Store(true)
	l.keepBacklog()
}

// Follow begins to replicate a primary. The caller holds the gate and has called Leave.
func (l *Link) Follow(host string, port int) {
	l.downSince.Store(0)
	l.failure.Store(nil)
	l.refusal.Store(nil)
	l.newFollower(host, port, true)
}

// Forget clears the link when the node is promoted. The caller holds the gate and has called Leave.
func (l *Link) Forget() {
	l.mu.Lock()
	l.follows, l.host, l.port, l.follower = false, "", 0, nil
	l.mu.Unlock()
	l.set(None)
	l.downSince.Store(0)
	if l.resumes.Swap(false) {
		l.log.Notice("Discarding previously cached master state.")
	}
}

// newFollower starts a follower; the world is stopped, or the node not started.
func (l *Link) newFollower(host string, port int, directed bool) {
	f := newFollower(l, host, port)
	f.directed.Store(directed)
	l.mu.Lock()
	if l.follower != nil {
		f.prev = l.follower.done
	}
	l.follows, l.host, l.port, l.follower = true, host, port, f
	l.mu.Unlock()
	l.set(Connect)
	select {
	case <-l.stopping: // Stop may have come too early for this one
		f.halt()
	default:
	}
	l.tasks.Go(f.run)
}

// Leave ends the follower of now; the world is stopped.
func (l *Link) Leave() {
	l.mu.Lock()
	f := l.follower
	l.mu.Unlock()
	if f == nil {
		return
	}
	f.over.Store(true)
	f.halt()
	if l.Up() {
		l.logLost()
	}
}

// Resign tells the primary, if it is connected, that this in-sync replica has been reset. Call it before Leave.
func (l *Link) Resign() {
	if in := l.input.Load(); in != nil {
		_, _ = in.wire.Write(replication.AppendResignation(nil)) // otherwise the primary waits for the voters
	}
}

// keepBacklog begins the backlog if there is none: whoever follows a primary keeps
// one, so that its siblings can go on from it when it takes over.
func (l *Link) keepBacklog() {
	if !l.repl.Stream.Backlog().On {
		l.repl.Stream.Begin(l.cfg.Int("repl-backlog-size"))
	}
}

// logLost tells that the link is gone, and that it may be taken up again.
func (l *Link) logLost() {
	l.log.Notice("Connection with master lost.")
	l.log.Notice("Caching the disconnected master state.")
}

// down notes that the primary's stream does not flow.
func (l *Link) down(t State) {
	if l.Up() {
		l.downSince.Store(time.Now().Unix())
	}
	l.set(t)
	l.node.LinkChanged()
}
