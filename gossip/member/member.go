package member

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/gossip"
	"clusternode/internal/observe/health"
	"clusternode/internal/redislog"
)

// Host is what a member needs from its server. No method is called under the gate.
//
// A host may also have the method AskFinalAcks(), which asks its replicas to acknowledge the whole stream. That is
// called inside Gate, when a manual failover has paused writes.
type Host interface {
	// Data describes the node's data. It is also called inside Gate, and on the driver's goroutine.
	Data() cluster.Data
	// Gate runs f while no command runs.
	Gate(f func())
	// PauseWrites starts or ends the write pause of a manual failover. It must not wait.
	PauseWrites(on bool)
	// AwaitCommit waits until synchronous replication has committed all writes, or until end.
	AwaitCommit(end time.Time) bool
	// Replicas is the number of connected replicas.
	Replicas() int
	// PasswordRequired reports whether clients must authenticate.
	PasswordRequired() bool
	// AnybodyMayMeet reports whether a client may run CLUSTER MEET without a login.
	AnybodyMayMeet() bool
	// OperatorPasswords returns the passwords with which a client may run CLUSTER MEET, in a stable order.
	OperatorPasswords() []gossip.PasswordHash
}

// Options are what a member is made of.
type Options struct {
	Config *config.Config
	Log    *redislog.Logger
	Host   Host
	// Keyspace may be nil if the node has one database.
	Keyspace cluster.Keyspace
	// Stopping is closed when the server begins to shut down. It then waits for Tasks.
	Stopping <-chan struct{}
	Tasks    *sync.WaitGroup
	// Bus holds the file system, the dial hook, the TLS configurations, and the callbacks for views,
	// messages and lost slots. Start fills in the rest from the directives and from Host.
	Bus gossip.Config
}

// Member is a server's part in its cluster.
type Member struct {
	node      *gossip.Node
	cfg       *config.Config
	log       *redislog.Logger
	host      Host
	dial      *nodeDialer // a pointer keeps Member comparable
	keyspace  cluster.Keyspace
	stopping  <-chan struct{}
	tasks     *sync.WaitGroup
	handsOver config.Var              // auto-failover-on-shutdown
	voters    int                     // cluster-voters
	witness   bool                    // cluster-witness
	autopilot cluster.AutopilotConfig // its directives
	rejoins   bool                    // it has set damaged files aside, so its cluster exists
	hostname  string                  // of the machine, if the autopilot is on
	timeout   config.Var              // cluster-node-timeout
	holds     *time.Timer             // ends the pause for a replica that does not take over

	paused  atomic.Uint64 // counts the starts and ends of write pauses
	drained atomic.Uint64 // paused, when the last write of that pause had ended

	configuring sync.Mutex // held from reading the directives until the machine has them

	voting atomic.Pointer[Voting] // of the view that was last asked for

	writes writeRate // of a primary in a cluster with regions

	joinNotRecorded atomic.Pointer[string] // why "cluster-autopilot once" is still in the file
	damages         atomic.Int64           // see watchDamaged
	staleSeeds      atomic.Pointer[health.StaleSeeds]

	onlyPasswords            atomic.Bool // see ReviewPasswords
	followedID, warnedNoPort string      // see PrimaryAddress
}

// Start starts the cluster bus, and applies CONFIG SET to it from then on. The caller applies changes of bind.
func Start(o Options) (*Member, error) {
	c := o.Config
	if n := len(c.ClusterListeners()); n > cluster.MaxListeners {
		return nil, fmt.Errorf("cluster-listener is specified %d times, but the maximum is %d", n, cluster.MaxListeners)
	}
	b := &Member{cfg: c, log: o.Log, host: o.Host, keyspace: o.Keyspace, stopping: o.Stopping, tasks: o.Tasks, handsOver: c.Var("auto-failover-on-shutdown")}
	b.timeout = c.Var("cluster-node-timeout")
	b.voters, b.witness = int(c.Int("cluster-voters")), c.Bool("cluster-witness")
	b.dial = new(newNodeDialer(o))
	b.readAutopilot(o.Bus.FS)
	if err := b.checkAddress(); err != nil {
		return nil, err
	}
	resume := func() {
		b.paused.Add(1)
		b.host.PauseWrites(false)
	}
	b.holds = time.AfterFunc(time.Hour, resume)
	secrets := b.secrets()
	bus := o.Bus
	bus.Cluster, bus.Dir, bus.File, bus.Bind = b.config(), c.String("dir"), c.String("cluster-config-file"), c.Strings("bind")
	bus.Secret, bus.AlternateSecret, bus.SecretOptional = secrets.Current, secrets.Alternate, secrets.Optional
	bus.SendLimit, bus.SourceAddr, bus.Log = c.Int("cluster-link-sendbuf-limit"), c.String("bind-source-addr"), busLog{o.Log}
	bus.TLS.Required = c.Bool("tls-cluster")
	bus.Admission = b.admission
	bus.Data, bus.Pause, bus.Resume, bus.Await = o.Host.Data, b.hold, resume, b.await
	node, err := gossip.Start(bus)
	if err != nil {
		return nil, fmt.Errorf("starting the cluster bus: %w", err)
	}
	b.node = node
	b.hookDirectives()
	b.hookSecurity()
	return b, nil
}

// configure gives the machine the current directives.
func (b *Member) configure() error {
	b.configuring.Lock()
	defer b.configuring.Unlock()
	return b.node.Configure(b.config())
}

func (b *Member) hookDirectives() {
	b.cfg.HookAll(b.configure, "cluster-autopilot", "cluster-manual-failover-timeout", "cluster-blacklist-ttl",
		"cluster-node-timeout", "cluster-require-full-coverage", "cluster-allow-reads-when-down", "cluster-announce-ip",
		"cluster-announce-port", "cluster-announce-bus-port", "cluster-announce-hostname", "cluster-announce-human-nodename",
		"cluster-preferred-endpoint-type", "cluster-allow-replica-migration", "cluster-replica-no-failover", "port",
		"cluster-replica-validity-factor", "repl-ping-replica-period", "cluster-migration-barrier", "tls-port", "cluster-announce-tls-port",
		"cluster-announce-client-ipv4", "cluster-announce-client-ipv6",
		"cluster-announce-client-port", "cluster-announce-client-tls-port",
		"availability-zone", "cluster-region", "cluster-durability", "cluster-min-in-sync-replicas", "archive-url",
		"maxmemory", "maxmemory-policy")
	b.cfg.Hook("bind-source-addr", func() error { return b.node.SetSourceAddr(b.cfg.String("bind-source-addr")) })
	b.cfg.Hook("cluster-link-sendbuf-limit", func() error {
		b.node.SetSendLimit(b.cfg.Int("cluster-link-sendbuf-limit"))
		return nil
	})
}

// Node is the running bus.
func (b *Member) Node() *gossip.Node { return b.node }

// IsReplica reports whether the node is a replica in its cluster.
func (b *Member) IsReplica() bool { return b.node.View().IsReplica() }

// OwnsSlots reports whether the node is a primary with slots.
func (b *Member) OwnsSlots() bool {
	v := b.node.View()
	return !v.IsReplica() && len(v.ShardSlots()) > 0
}

// Leased is for how long the node may serve its slots without asking again. The endless lease of a primary that is the
// only voter ends when the cluster gains others, so it is handed out in parts that are shorter than a lease from them.
func (b *Member) Leased() time.Duration {
	left, part := b.node.Leased(), max(time.Duration(b.timeout.Load())*time.Millisecond/4*3, time.Millisecond)
	if left > time.Hour && !b.IsReplica() {
		return min(left, part)
	}
	return left
}

// Stats describes the cluster links.
type Stats struct {
	Links     int
	LinkBytes int64 // waiting to be sent
}

// Stats counts the links, which takes a while in a large cluster.
func (b *Member) Stats() Stats {
	links := b.node.Links()
	s := Stats{Links: len(links)}
	for _, l := range links {
		s.LinkBytes += l.SendBufAllocated
	}
	return s
}

// Close stops the bus.
func (b *Member) Close() {
	b.node.Close()
	b.holds.Stop()
}
