package fanout

import (
	"context"
	"hash/crc32"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// Host is the server. Each x belongs to a handler with Spec.Blocks.
type Host interface {
	// Unavailable returns why the node cannot serve its data now, such as "is loading", or "".
	Unavailable() string
	// Dial connects to the client port of a node.
	Dial(ctx context.Context, addr string, tls bool) (net.Conn, error)
	// Account returns where the connection of x keeps its account.
	Account(x *core.Ctx) *atomic.Pointer[acl.Account]
	// Locked calls f with a slot locked, and propagates its effects. x is not in a transaction or script.
	Locked(x *core.Ctx, slot slots.Slot, f func())
	// BeginWrite prepares x for a write to a slot, which is locked, unless such writes are paused or refused.
	BeginWrite(x *core.Ctx, spec *core.Spec, slot slots.Slot) (paused bool, refusal string)
}

// Dependencies are the parts of a server that a Node uses. Env and Access may be filled until Install.
type Dependencies struct {
	Host   Host
	Config *config.Config
	Env    *core.Env
	Access *acl.Store
	Repl   *replstate.State
	// Diverged returns the command that this replica could not apply, or "". It may be nil.
	Diverged func() string
}

// maxAnswering limits the handlers that run for other nodes. They never wait for a third node, so this cannot deadlock.
const maxAnswering = 32

// Node coordinates the commands of a server's clients, and answers other coordinators.
type Node struct {
	// Constant after Install.
	deps      Dependencies
	services  map[string]Handler
	commands  func() map[string]*core.Spec // by full name
	answering chan struct{}                // a semaphore
	life      context.Context
	end       context.CancelFunc

	topology topology
	surveys  sync.Map // *survey by token
	serving  sync.Map // context.CancelFunc by client ID
	brake    brake
	peers    connections

	rounds, repeats, failures, peerErrors atomic.Int64
}

// New returns a Node, which is standalone until SetView. It starts no goroutine.
func New(d Dependencies) *Node {
	n := &Node{deps: d, services: map[string]Handler{}, answering: make(chan struct{}, maxAnswering)}
	n.life, n.end = context.WithCancel(context.Background())
	n.commands = sync.OnceValue(func() map[string]*core.Spec {
		byName := map[string]*core.Spec{}
		for _, spec := range d.Env.Table.Specs() {
			byName[spec.FullName()] = spec
		}
		return byName
	})
	return n
}

// Standalone returns a Node without a server, for tests. Its handlers cannot delete keys.
func Standalone() *Node { return New(Dependencies{}) }

// Register adds a service. The node must not be in use yet.
func (n *Node) Register(name string, h Handler) { n.services[name] = h }

// Install makes MIGRATE take turns with rounds. Env.Table must not be in use yet.
func (n *Node) Install() {
	spec := n.deps.Env.Table.Original("migrate")
	if spec == nil { // a sentinel
		return
	}
	handler := spec.Handler
	spec.Handler = func(x *core.Ctx) {
		if !holdsLocks(x) {
			defer n.MigrationStep()()
		}
		handler(x)
	}
}

// MigrationStep waits until keys or slots may change their node. The caller holds no lock, and calls done afterwards.
func (n *Node) MigrationStep() (done func()) { return n.brake.step(n.life) }

// SetView takes each view of the cluster, before its slot table takes effect. It does not wait.
func (n *Node) SetView(v *cluster.View) { n.topology.set(v) }

// Close ends all rounds and connections.
func (n *Node) Close() {
	n.end()
	n.peers.close()
}

// holdsLocks reports whether a command is part of a transaction or script, and so must not wait.
func holdsLocks(x *core.Ctx) bool { return x.C.Has(core.ClientInExec) }

func tagOf(nodeID string) uint16 { return uint16(crc32.ChecksumIEEE([]byte(nodeID))) }

// Tag returns a short hash of this node's ID, or 0 without a cluster.
func (n *Node) Tag() uint16 { return tagOf(n.id()) }

// Tagged lists the members that have a tag, starting with this node.
func (n *Node) Tagged(tag uint16) (nodeIDs []string) {
	if tag == n.Tag() {
		nodeIDs = append(nodeIDs, n.id())
	}
	if v := n.view(); v != nil {
		others := slices.DeleteFunc(v.MemberIDs(), func(id string) bool { return id == v.MyID() || tagOf(id) != tag })
		nodeIDs = append(nodeIDs, others...)
	}
	return nodeIDs
}

// AllSupport reports whether this node is standalone, or no member can lack some capabilities.
func (n *Node) AllSupport(want cluster.Capabilities) bool {
	v := n.view()
	return v == nil || !v.MayLack(want)
}

// Supports reports whether another member is working and has some capabilities.
func (n *Node) Supports(nodeID string, want cluster.Capabilities) bool {
	v := n.view()
	return v != nil && slices.Contains(v.WorkingPeers(want), nodeID)
}

// view is nil without a cluster.
func (n *Node) view() *cluster.View { return n.topology.view.Load() }

func (n *Node) id() string {
	if v := n.view(); v != nil {
		return v.MyID()
	}
	return ""
}

// Stats are counters since the start.
type Stats struct {
	Rounds     int64 // that this node has coordinated
	Repeats    int64 // rounds after the first of their command
	Failures   int64 // commands that had no consistent round in time
	PeerErrors int64 // requests that another node did not answer or accept
}

// Stats returns the counters.
func (n *Node) Stats() Stats {
	return Stats{n.rounds.Load(), n.repeats.Load(), n.failures.Load(), n.peerErrors.Load()}
}
