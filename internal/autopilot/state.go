package autopilot

import (
	"time"

	"clusternode/internal/control/successor"
	"clusternode/internal/region"
	"clusternode/slots"
)

// Balance is what the planner spreads evenly over the shards.
type Balance uint8

// The values are part of the cluster document.
const (
	BySlots Balance = iota
	ByMemory
	ByLoad
)

// Goal is the desired cluster, as the cluster document has it.
type Goal struct {
	Shards   int
	Replicas int // per shard, in the active region
	Balance  Balance
	// Retiring has the nodes that lose all roles and are forgotten when they stop: names, or IDs for nodes without a unique name.
	Retiring []string
}

// Node is one member of the cluster.
type Node struct {
	ID, Name   string // Name is cluster-announce-human-nodename
	Zone, Host string
	Region     region.Record
	Shard      string    // the shard ID
	Primary    string    // the ID of its primary; "" if it is one
	Slots      slots.Set // that it owns
	Witness    bool
	Voter      bool // it is in the Raft group, and cannot be forgotten yet
	Needed     bool // it is in an in-sync set or may have been elected, and cannot be forgotten yet

	Reachable bool
	FailedFor time.Duration // since it was marked as failed; 0 if it is not, also while it is only suspected
	// JoinedAt and HeardAt are when the leader first knew of it, and last had its answer. 0 is before its own start.
	JoinedAt, HeardAt time.Duration

	Impairment successor.Impairment
	Mismatch   bool // see successor.Copy

	Synced      bool // a replica with a complete copy; in a synchronous shard, a member of the in-sync set or a standby
	Synchronous bool // its shard has cluster-durability sync in effect
	Recovering  bool // the primary of a synchronous shard has restarted, and waits for its in-sync set
	Empty       bool // it has no keys
	Migrating   bool // it has a migrating or importing slot, or an atomic migration under way

	// UsedMemory and MaxMemory are in bytes. MaxMemory is 0 if there is no limit.
	UsedMemory, MaxMemory int64
	Cache                 bool // it evicts keys to make room for an import
	Measured              bool // State.Sizes has its slots
	// Compresses means that value-compression is on in its shard.
	Compresses bool
	Saved      int64 // how much higher UsedMemory would be without compression
	// UsagePending and SizesPending mean that it has yet to report a current UsedMemory, or the sizes of its slots.
	UsagePending, SizesPending bool
}

// State is all that a plan depends on.
type State struct {
	Goal   Goal
	Nodes  []Node // by ascending ID
	Voters int    // how many the cluster needs at least
	// Regions says which nodes are standbys.
	Regions Regions
	// Formed is set once every slot has had an owner. Unassigned slots then wait for an operator, because their data is lost.
	Formed bool
	// Filling is set from the start of a scale-out until the goal is reached. Balancing by memory or load then acts at once.
	Filling bool
	// AcceptDataLoss is cluster-accept-data-loss.
	AcceptDataLoss bool

	// Costs has the bytes or the load of each slot, by Goal.Balance. It is nil for BySlots, and until every primary has reported.
	Costs *[slots.Count]int
	// Sizes has the bytes of the slots of each node that is Measured. It must not be modified.
	Sizes *[slots.Count]int
	// UnevenFor is how long Uneven has held without a pause.
	UnevenFor time.Duration
	// Moved has the slots that have migrated within the last hour. Balancing by memory or load leaves them where they are.
	Moved slots.Set
}

// Kind is the type of a step.
type Kind uint8

// The values are part of the cluster document.
const (
	None      Kind = iota
	Replicate      // Node becomes a replica of Target. It is done when the role has changed, before Node has synchronized.
	Release        // Node, a replica, deletes its data and becomes a spare: a primary without slots
	Failover       // Node, a replica, takes over from its primary Target in a manual failover
	Assign         // Node claims Slots, which have never had an owner
	Migrate        // Node moves Slots to Target atomically
	Forget         // Node, which has failed, is removed from the cluster
	Revive         // Node, an empty replica of Target, stands for election although the shard's data is lost
)

// Step is one change of the cluster. Nodes are named by their IDs.
type Step struct {
	Kind         Kind
	Node, Target string
	Slots        slots.Set
	// Reason is a sentence for operators.
	Reason string
}

// Plan is what the autopilot does next. It is the zero value if the cluster is as desired.
type Plan struct {
	Step Step
	// WaitsFor completes "waiting for ...". It is set if there is work left and Step.Kind is None. It changes only when its
	// cause does, so it has no durations or counters: every change is written to the cluster document.
	WaitsFor string
}
