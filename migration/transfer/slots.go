package transfer

import (
	"sync"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/gossip"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/redislog"
	"clusternode/internal/snapshot"
	"clusternode/keyspace"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// SlotHost is what slot migrations need from the node. No method is called under the gate or a slot lock.
type SlotHost interface {
	// SlotTable returns the table that commands are routed by. PublishedView returns the last view that the cluster bus
	// has handed to the node. Both may lag behind the view of the bus.
	SlotTable() *slots.Table
	PublishedView() *cluster.View
	// HoldWrites makes new writes to the slots wait until release. It does not wait for writes in progress.
	HoldWrites(set *slots.Set) (release func())

	// The source uses these.

	// MaxLag returns how many bytes of the replication stream may be kept for a target, or 0 if there is no limit.
	MaxLag() int64
	// Dialer returns a dialer that uses TLS if the directive tlsSwitch is on.
	Dialer(timeout time.Duration, tlsSwitch string) netx.Dialer

	// The target uses these.

	// ClearSlots deletes the keys of the slots and propagates the deletion. A host whose deletion can fail also has
	// the method TryClearSlots(*slots.Set) error, which is then called instead.
	ClearSlots(set *slots.Set)
	// ClearLostSlots is like ClearSlots, but skips slots that the node owns, imports or replicates.
	ClearLostSlots(set *slots.Set)
	// AwaitReplicas makes the command x wait until all replicas but the standbys have acknowledged the stream, or until end.
	AwaitReplicas(x *core.Ctx, end time.Time)
	// AwaitCommit waits until synchronous replication has committed the stream and the AOF has fsynced it, and reports
	// whether that happened in time.
	AwaitCommit(end time.Time) bool
	// MaxMemory returns maxmemory.
	MaxMemory() int64
}

// SourceConn is the target's connection from the source. Any goroutine may call its methods.
type SourceConn interface {
	// Buffering reports whether a large value is arriving in the query buffer. It may be called under the gate or slot locks.
	Buffering() bool
	// Close asks the connection's owner to close it.
	Close()
}

// A Brake lets queries of all shards take turns with migrations.
type Brake interface {
	// MigrationStep is called before slots change their owner, and done afterwards. It may wait for a few seconds.
	MigrationStep() (done func())
}

// importFiles keeps imported keys on the disk of a target that has no AOF. See appendonly.ImportLog.
type importFiles interface {
	BeginImport(wait bool) (release func(), err error)
}

// Options are the dependencies of Slots. All but Libraries, Brake, Standbys and Files are required.
type Options struct {
	Keyspace  *keyspace.Keyspace
	Config    *config.Config
	Log       *redislog.Logger
	Commands  *core.Table
	Repl      *replstate.State
	Snapshots *snapshot.Service
	Node      *gossip.Node
	Host      SlotHost
	Libraries LibrarySource
	Brake     Brake
	Standbys  standbyLinks
	Files     importFiles
	// Tasks counts the goroutines of migrations. Wait for it after closing Stopping, before closing the keyspace.
	Tasks    *sync.WaitGroup
	Stopping <-chan struct{}
}

// Slots runs the atomic slot migrations of a node, as source and as target. The zero value has no migrations:
// only the commands need Init, and the other methods may be called before or during it.
type Slots struct {
	// Constant after Init.
	ks        *keyspace.Keyspace
	cfg       *config.Config
	log       *redislog.Logger
	commands  *core.Table
	repl      *replstate.State
	timeout   replstate.Timeout
	snaps     *snapshot.Service
	node      *gossip.Node
	host      SlotHost
	libraries LibrarySource
	standbys  standbyLinks
	files     importFiles
	awaitTurn func() (done func())
	tasks     *sync.WaitGroup
	stopping  <-chan struct{}

	slotMoves   slotMoves
	imports     importMemory
	importTasks importTasks
	steps       pilotSteps
}

// Init prepares s for commands.
func (s *Slots) Init(o Options) {
	s.awaitTurn = func() func() { return func() {} }
	if o.Brake != nil {
		s.awaitTurn = o.Brake.MigrationStep
	}
	s.ks, s.cfg, s.log, s.commands, s.repl = o.Keyspace, o.Config, o.Log, o.Commands, o.Repl
	s.snaps, s.node, s.host, s.tasks, s.stopping = o.Snapshots, o.Node, o.Host, o.Tasks, o.Stopping
	s.timeout, s.libraries, s.standbys = replstate.NewTimeout(o.Config), o.Libraries, o.Standbys
	s.files = o.Files
	s.importTasks.turn = make(chan struct{}, 1)
	s.steps.ready.Store(true)
	s.FollowAutopilot(s.node.View())
}

// Migrations returns the running and the remembered migrations, oldest first.
func (s *Slots) Migrations() []*SlotMigration { return s.slotMoves.all() }

// SlotStats are the metrics of slot migrations.
type SlotStats struct {
	Imports int // imports that may still hold memory
}

// Stats returns the current metrics.
func (s *Slots) Stats() SlotStats { return SlotStats{Imports: int(s.imports.count.Load())} }
