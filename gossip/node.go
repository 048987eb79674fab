package gossip

import (
	"errors"
	"math"
	"net"
	"syscall"
	"time"

	"clusternode/cluster"
	"clusternode/internal/commit"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

// Config says how a node takes part in a cluster.
type Config struct {
	// Cluster configures the machine. A BusPort of 0 lets the system choose one. Wall and Listen are filled in.
	Cluster cluster.Config

	Dir  string // of File, unless that is absolute
	File string // cluster-config-file
	FS   vfs.FS // what File is written through; nil: the system's files

	// Bind lists addresses as the directive bind does: IP addresses, "*" and "::*" for all of a family, "-" in front of what
	// may be missing. Empty: all addresses.
	Bind []string

	// SourceAddr is bind-source-addr, the IP address that links are dialled from; "" leaves it to the system.
	SourceAddr string

	// DialControl is net.Dialer's Control for connections to other nodes; nil: none.
	DialControl func(network, address string, c syscall.RawConn) error

	Secret    string // cluster-secret; all nodes of a cluster have the same
	SendLimit int64  // cluster-link-sendbuf-limit in bytes; 0: a limit of the bus's own

	AlternateSecret string // see Secrets.Alternate
	SecretOptional  bool   // see Secrets.Optional
	TLS             TLS
	// Admission is called for each handshake without a secret, from any goroutine. If it is nil, any peer is admitted.
	Admission func() Admission

	Log Logger

	// Message takes what other nodes publish, in the order in which each of them did. The calls come from the readers of the
	// links; the arguments are valid during the call. nil: nobody listens.
	Message func(sharded bool, channel, message []byte)
	// TenantMessage is like Message, for the channels of tenants.
	TenantMessage func(t slots.Tenant, sharded bool, channel, message []byte)
	// Direct is like Message, for what other nodes pass to Node.Send.
	Direct func(subject, message []byte)
	// Missed reports that messages of these kinds may have been lost on their way to this node. Any goroutine may call it.
	// It must not block, and may be nil.
	Missed func(kinds Interest)

	// Answer replies to a member's Peer.Call, on a goroutine of its own. If it is nil, replies are empty.
	Answer func(from Peer, request []byte) []byte

	// The callbacks come from the driver goroutine, which hands out nothing else until they return; they must not block or
	// call the Node. Each may be nil.
	//
	// Published is told of each view after View returns it, for the first time before Start returns.
	Published func(*cluster.View)
	// Lost: another node owns these slots; their keys must go.
	Lost func(*slots.Set)
	// Emptied: the node was a replica and was reset; its data set must go.
	Emptied func()
	// Unsaved is called before Start returns if nodes.conf cannot be written, and with nil once it is. The node
	// must refuse writes in between, because the file lacks the replication ID that would protect them in a restart.
	Unsaved func(error)
	// Stuck reports that a part of the node has not made progress for longer than it may. Meanwhile the node neither sends
	// nor takes messages of the cluster, so that the others notice.
	Stuck func() bool
	// Data tells what data the node has, see cluster.Data.
	Data func() cluster.Data
	// Usage is what the autopilot knows of the node's keys and memory.
	Usage func() cluster.Usage
	// Progress describes the replicas of a synchronous primary at a time of the machine's clock.
	Progress func(now time.Duration) []commit.Progress
	// Pause, Resume and Await carry out what cluster.Ready has under these names.
	Pause  func(*cluster.Pause)
	Resume func()
	Await  func(cluster.Position)
}

// Node is a node's part in its cluster. Its methods may be called from any goroutine.
type Node struct {
	d     *driver
	fresh bool
}

// ErrClosed is returned by calls of a node that was closed.
var ErrClosed = errors.New("ERR the cluster bus is closed")

// Start listens on the bus port, takes up the life of the node in nodes.conf, or begins one, and looks for the others.
func Start(cfg Config) (*Node, error) {
	log := logger{cfg.Log}
	if cfg.FS == nil {
		cfg.FS = vfs.OS
	}
	st, saved, err := openStore(cfg.FS, cfg.Dir, cfg.File)
	if err != nil {
		return nil, err
	}
	if saved != nil && cfg.Cluster.Witness {
		if err := saved.CheckWitness(); err != nil {
			st.close()
			return nil, err
		}
	}
	st.logWarnings(log)
	secret, others, err := Secrets{cfg.Secret, cfg.AlternateSecret, cfg.SecretOptional}.stretch()
	if err != nil {
		st.close()
		return nil, err
	}
	listeners, err := listenAll(cfg.Bind, cfg.Cluster.BusPort)
	if err != nil {
		st.close()
		return nil, err
	}
	if cfg.Cluster.BusPort == 0 {
		cfg.Cluster.BusPort = listeners[0].Addr().(*net.TCPAddr).Port
	}
	cfg.Cluster.Listen = listenAddrs(listeners)
	cfg.Cluster.Lock = lockID(st.lock)
	d, err := newDriver(cfg, log, st, saved, secret, others)
	if err != nil {
		closeAll(listeners)
		st.close()
		return nil, err
	}
	d.start(listeners)
	return &Node{d, saved == nil}, nil
}

// Fresh reports whether there was no nodes.conf at the start.
func (n *Node) Fresh() bool { return n.fresh }

// View is the current view of the cluster.
func (n *Node) View() *cluster.View { return n.d.view.Load() }

// Do runs f in the goroutine that owns the machine, and returns its error after everything that f changed is in nodes.conf
// and published. f must not block. If nodes.conf cannot be written, the error is a *cluster.SaveError, and what f changed
// holds until the restart.
func (n *Node) Do(f func(m *cluster.Machine, now time.Duration) error) error { return n.d.do(f) }

// Hold makes the calls of Do until release one step for the cluster: what other nodes say and what time brings waits
// meanwhile, heartbeats too.
func (n *Node) Hold() (release func()) { return n.d.hold() }

// Configure changes the configuration of the machine. Ports of listeners, Listen and Wall keep their values.
func (n *Node) Configure(c cluster.Config) error {
	return n.d.do(func(m *cluster.Machine, now time.Duration) error {
		n.d.configure(c, now)
		return nil
	})
}

// SetSendLimit changes cluster-link-sendbuf-limit.
func (n *Node) SetSendLimit(bytes int64) { n.d.mesh.setSendLimit(bytes) }

// SetSourceAddr changes bind-source-addr for the links that are dialled from now
// on. An error means that it is no IP address.
func (n *Node) SetSourceAddr(ip string) error {
	addr, err := sourceAddr(ip)
	if err == nil {
		n.d.mesh.source.Store(addr)
	}
	return err
}

// Leased is for how long from now the node may serve the slots that it owns, as a majority
// has answered it not long ago; it may not if that is not positive.
func (n *Node) Leased() time.Duration {
	return min(time.Duration(n.d.lease.Load())-clock(), math.MaxInt64/2) // room to add to it
}

// AwaitLease waits while the lease has only just ended, for cluster.Machine.Grace at most. It also waits for the lease of
// a view that is being published, so that a client that has seen cluster_state:ok is served. It reports whether it has waited.
func (n *Node) AwaitLease() (waited bool) {
	for ; ; waited = true {
		opened, grace := time.Duration(n.d.opening.Load()), time.Duration(n.d.grace.Load())
		end, now := time.Duration(n.d.lease.Load()), clock()
		opening := opened != 0 && now-opened < time.Second
		late := end > 0 && now-end < grace
		if now < end || !opening && !late {
			return waited
		}
		time.Sleep(time.Millisecond)
	}
}

// Returning reports whether the node is a primary that has just started, and may have less
// than its replicas: they must not copy its data yet.
func (n *Node) Returning() bool { return n.d.lease.Load() < 0 }

// SaveError returns why the last write of nodes.conf failed, or nil if it did not.
func (n *Node) SaveError() error {
	if err := n.d.saveError.Load(); err != nil {
		return *err
	}
	return nil
}

// Links describes the links for CLUSTER LINKS.
func (n *Node) Links() []cluster.LinkInfo { return n.d.links() }

// LinkStats is what the links count for CLUSTER INFO.
func (n *Node) LinkStats() cluster.LinkStats {
	t := n.d.pubsub
	return cluster.LinkStats{
		Overflows:   int64(n.d.stats.overflows.Load()),
		Foreign:     int64(n.d.stats.droppedForeign.Load()),
		Hostile:     int64(n.d.stats.droppedHostile.Load()),
		PublishSent: t.sent[0].Load(), PublishReceived: t.got[0].Load(),
		ShardPublishSent: t.sent[1].Load(), ShardPublishReceived: t.got[1].Load(),
		Authentication: n.Authentication(), OtherSecret: n.d.mesh.linksOnOtherSecret(),
	}
}

// BusPort is where the node listens.
func (n *Node) BusPort() int { return n.d.busPort }

// Stats returns what the links did so far.
func (n *Node) Stats() Stats { return n.d.stats.snapshot() }

// Close leaves silently, like a process that ends: nodes.conf is written, links and listeners are closed.
func (n *Node) Close() { n.d.close() }
