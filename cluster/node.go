package cluster

import (
	"iter"
	"sync/atomic"
	"time"

	"clusternode/slots"
)

// node is what the machine knows of one member, itself included.
type node struct {
	id  string
	rec Record
	raw []byte // rec as its owner encoded it; nil: known from nodes.conf only

	slots  slots.Set     // bound to the node in this node's table
	owned  int           // how many those are
	place  int           // index in Machine.order; as ranges up to date after Machine.findRanges
	ranges []slots.Range // slots as maximal ranges, shared with views; nil after a change

	link     bool
	nextPing time.Duration
	token    uint32        // of the outstanding heartbeat
	since    time.Duration // when it was first sent; 0: none is outstanding
	excused  time.Duration // how much longer than T its answer may take, see starvation.go
	answered time.Duration // when the last answer came; 0: never
	serving  time.Duration // when it said last that it has a lease; 0: never
	cleared  time.Duration // when the last heartbeat that was answered with "clear" was first sent; 0: never
	clearFor time.Duration // for how long that holds
	promise  time.Duration // for how long its next one would
	unclear  time.Duration // since when its answers are no good for a lease; 0: the last one was
	mismatch time.Duration // since when the digests differ; 0: they did not at the last heartbeat
	reported bool          // our last list of unreachable nodes reached for it was not empty
	badClaim bool          // it claims a slot that is bound to a node with a greater configEpoch
	leaps    bool          // its configEpoch cannot be, see epoch.go

	slow      bool // its last answer took longer than the interval between heartbeats, see starvation.go
	knownLate bool // another node has reported it as late since its last answer, see heartbeat_relax.go

	history         uint32        // of its data, see Data
	loading         bool          // the same
	copy            copyFlags     // the same
	origin          originMessage // the last one that it has sent
	toldClear       time.Duration // when this node answered it "clear" last; 0: never
	leads           time.Duration // since when this node knows it as a primary; 0: it is none
	successorOf     string        // whose place it took as a replica of that one; "": nobody's
	predecessorTold time.Duration // toldClear of that one then
	contested       []string      // voters that may have lost their places, as it said last
	knows           uint64        // the last of this node's records that it has answered with "clear"
	reached         uint64        // its currentEpoch then
	refused         string        // why it did not get a vote last

	saved    uint64        // as knows, if it had synced the record's in-sync set to its disk
	dataBoot Boot          // the incarnation that history, loading and its offset describe
	rejoin   rejoinBackoff // into this node's in-sync set

	knowsBoot    Boot          // this node's incarnation, as its last answer knew it
	diskFailedAt time.Duration // since when it cannot write nodes.conf; 0: it can

	copied uint64 // the stamp of the last round in which it has copied the old voters' state, see voters_copy.go

	usage    usageReport   // as it told the voters last
	costsAt  time.Duration // when it told them the costs of its slots; 0: never
	barredIn uint64        // the last Forget step that this voter has agreed to

	replacedAt uint64       // epoch of the last failover that replaced it, see epoch_fence.go
	openSlots  replicaSlots // if it replicates this node

	orphaned time.Duration // since when it lacks a replica, see replica_migration.go; 0: it does not

	pfail, fail bool
	failAt      time.Duration
	metAt       time.Duration            // when this node first heard of it; 0: before its own start
	reports     map[string]time.Duration // who cannot reach the node, and when they said so

	observed observed // see events.go

	profile *nodeProfile // as in the last view

	pulse *pulse
}

// pulse is what views show of a node's heartbeat. The machine stores, readers
// of any view load.
type pulse struct {
	pingSent, pongReceived atomic.Int64 // unix ms; 0: none outstanding, never
	link                   atomic.Bool
	loading                atomic.Bool  // as the node said last
	displaced              atomic.Bool  // another node answers at its address
	offset                 atomic.Int64 // of replication, as the node said last
}

func newNode(id string) *node { return &node{id: id, pulse: new(pulse), rec: Record{ID: id}} }

func (n *node) primary() bool { return n.rec.IsPrimary() }

// hasData reports whether clients can read from a replica.
func (p *pulse) hasData() bool { return p.offset.Load() != 0 && !p.loading.Load() }

// owner reports whether the node is a primary with slots. Machine.votes says whether it counts for majorities.
func (n *node) owner() bool { return n.primary() && n.owned > 0 }

// leaves reports whether the node is a replica of p that has asked to be removed from the in-sync set.
func (n *node) leaves(p *node) bool { return n.rec.Primary == p.id && n.rec.sync.leaving }

// detachedFrom reports whether a former replica of p has left for a shard of its own, instead of replacing p. old is
// its record as a replica.
func (n *node) detachedFrom(p *node, old *Record) bool {
	return n.rec.Claims.Empty() && n.rec.Shard != old.Shard && n.rec.Shard != p.rec.Shard
}

// reachable reports whether the node is neither suspected nor failed.
func (n *node) reachable() bool { return !n.pfail && !n.fail }

func (n *node) epoch() uint64 { return n.rec.ConfigEpoch }

// label is how log lines name a node, as in Redis: id and human name.
func (n *node) label() string { return n.id + " (" + n.rec.HumanName + ")" }

// claims reports whether the node says that the slot is its own.
func (n *node) claims(s slots.Slot) bool { return n.primary() && n.rec.Claims.Has(s) }

// wants are the slots that the node claims and that are not bound to it.
func (n *node) wants() iter.Seq[slots.Slot] { return n.rec.Claims.Without(&n.slots) }

// index is the node's index in the slots.Table of the view being built.
func (n *node) index() slots.NodeIndex { return slots.NodeIndex(n.place + 1) }

// recalledRecord encodes what nodes.conf says about the node.
func (n *node) recalledRecord() []byte {
	known := n.rec
	known.Recalled = true
	return known.Append(nil)
}
