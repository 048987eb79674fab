package machine

import (
	"time"

	"clusternode/slots"
)

// Input is the state of a node at the time of a call.
type Input struct {
	Now time.Time
	Node
	Settings
	Stream Stream
	Spool  Spool
}

// Node is a node's place in its shard and cluster.
type Node struct {
	Serving  bool // it is a primary with a lease
	Draining bool // writes are paused for replicas to catch up, so the stream must not grow
	Stopping bool
	Loading  bool // its data may be incomplete
	Diverged bool // it is a replica that could not apply a command
	Mismatch bool // its data differed from its primary's when it was last verified
	Replicas int  // that are online

	Slots slots.Set // that it owns, except in a key-by-key migration

	// The rest is set only in a cluster.

	Changing     *slots.Set // whose ownership is being transferred; may be nil
	Importing    bool
	Unconfirmed  bool // it is a new synchronous primary, which executes writes but commits none yet
	Alone        bool
	ID, Shard    string
	Cluster      string // its ID, or the node's if it is alone; "" until the cluster has formed
	Epoch        uint64 // configEpoch
	CurrentEpoch uint64
	Promotion    uint64 // see format.Branch
	Standby      bool   // it is outside the active region
	HasRegion    bool   // so another region may be promoted in its place
	Standbys     int    // those of Replicas that are in a standby region
	Pinning      slots.Pinning
	ShardOf      func(slots.Slot) string // its owner's
	// Janitor selects the one node that applies the retention.
	Janitor bool
}

func (n *Node) hasData() bool { return !n.Slots.Empty() || n.Importing }

// WantsBranch reports whether the node could begin a branch as a primary. That also needs a replication backlog.
func (n *Node) WantsBranch() bool {
	return n.Serving && !n.Unconfirmed && !n.Draining && n.hasData() && (n.ID == "" || n.Cluster != "")
}

// Settings are the directives, and the cluster's shared state.
type Settings struct {
	MaxDelay, Retention, BaseInterval time.Duration

	Keys     string // a digest of archive-encryption-key
	SharedID string // "" if nothing is shared
}

// poll is the shortest time between two runs of a task.
func (s *Settings) poll() time.Duration { return min(s.MaxDelay, time.Second) }

// Stream describes replication.
type Stream struct {
	Replica bool
	// Replaced means that the data is not the result of the stream. On a primary, the replicas do not know that yet.
	Replaced bool
	Backlog  bool

	ID         string
	PreviousID string // "" if there is none
	ChangedAt  int64  // the last offset of PreviousID

	Offset    int64 // outside any transaction
	Committed int64 // math.MaxInt64 with asynchronous replication
	LastWrite int64 // the time of the last write up to Offset or a later one, as MarkTime gives it
	Pinned    bool  // the stream is still kept from the offset of the last Pin
}

// Spool describes the recording and the uploads.
type Spool struct {
	Waited      time.Duration // by the first object that is due
	Failing     bool
	RecorderErr error // why the recording that began with the last Start is incomplete
}
