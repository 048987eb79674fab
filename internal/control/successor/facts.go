package successor

import (
	"clusternode/internal/datasafety/recency"
	"clusternode/internal/indexstate"
)

// Occasion says why a successor is chosen.
type Occasion byte

const (
	Election Occasion = iota // the primary has failed, and its replicas decide who requests votes first
	Restart                  // the primary has restarted, and its own files are one of the copies
	Handover                 // the primary shuts down or steps down
	Manual                   // an operator, the autopilot or a region switch replaces a working primary
	Takeover                 // the primary is lost, and an operator accepts the loss of writes that no copy has
)

// Shard is all that a choice depends on.
type Shard struct {
	Occasion    Occasion
	Synchronous bool
	// Copies are in the order that breaks the last tie. Nodes list them by ascending ID, so that they agree.
	Copies []Copy
	// Patient means that a restarted primary still waits for the nodes that are Silent.
	Patient bool
}

// Copy describes one node of the shard. The zero value of each field is the usual case.
type Copy struct {
	ID   string
	Data recency.Copy
	// Complete means that the node has every acknowledged write, or gets it before it takes over. That holds for a
	// member of the in-sync set that has not restarted, a serving primary, and a current replica of a primary that
	// pauses writes.
	Complete bool
	Defect   Defect
	// Mismatch means that the data has failed a verification. That does not say which copy is right.
	Mismatch bool

	Impairment Impairment
	// Declines means that the node does not stand for election, as with cluster-replica-no-failover or outdated data.
	Declines bool
	Standby  bool // it is outside the active region
	Indexes  indexstate.State
	Crowding int // how many primaries share its zone or host

	// The rest is for a Restart.
	Primary  bool // this is the restarted primary
	Presence Presence
	Bounded  bool          // the node is loading, and Data is the most that its files can have
	Lead     recency.Order // how a replica's data relates to the primary's
	Member   bool          // the in-sync set has its ID, or had it in a version that may still count
	// Former means that only such an earlier version has it. The current one may have been confirmed, and writes may
	// have been acknowledged without this member since.
	Former bool
	// Proven means that this member has restarted, and can prove that its files have every write that was acknowledged
	// while it was a member.
	Proven bool
	// Conclusive means that this proof cannot come from a disk snapshot that lacks such writes.
	Conclusive bool
}

// Presence says whether a node has described its data.
type Presence byte

const (
	Reported Presence = iota
	Starting          // its process runs, and will report when it has loaded its files or can answer
	Silent
)

// Impairment says why a running node is unfit to serve. A smaller value is better.
type Impairment byte

const (
	Fit           Impairment = iota
	NoProgress               // it was asked to take over, and has not done so in time
	Busy                     // a script or a slow command holds it up
	RefusesWrites            // it cannot write its AOF or its RDB file
	CannotSave               // it cannot save nodes.conf, so it cannot announce a new role
	Loading                  // this restarted primary has not loaded its files yet
)

// Defect says why a copy's data is not that of its shard. A smaller value is better. The values are part of the bus
// protocol.
type Defect byte

const (
	Sound      Defect = iota
	Diverged          // the node could not apply a command of its primary
	Obsolete          // its data is of the branch that the promotion of a region has given up
	Incomplete        // it ends before the shard's last import
	RolledBack        // the node was started from an old copy of its directory
	Missing           // the node has no data of the shard
)

// Decision is the result of a choice.
type Decision struct {
	// Candidates are the IDs of the copies that could serve, the best one first.
	Candidates []string
	// Wait says why the shard cannot be expected to serve now. It is the zero value if it can.
	Wait Wait
}

// Successor returns the ID of the copy that should serve, or "" if there is none or it is too early to say. It may be
// unable to take over yet, and Wait then says why.
func (d Decision) Successor() string {
	if len(d.Candidates) == 0 || d.Wait.Reason.postpones() {
		return ""
	}
	return d.Candidates[0]
}

// Rank returns how many candidates go before a copy. All of them do if it is none.
func (d Decision) Rank(id string) int {
	for rank, candidate := range d.Candidates {
		if candidate == id {
			return rank
		}
	}
	return len(d.Candidates)
}
