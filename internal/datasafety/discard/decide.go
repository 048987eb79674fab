package discard

import "fmt"

// Path is a way in which a node gives up data.
type Path int

const (
	Snapshot    Path = iota + 1 // a full resynchronization replaces everything
	Slot                        // the keys of a slot go, after a migration or a reset, or before an import
	IgnoredFile                 // the node starts without a data file, which it will overwrite
	StartOver                   // the node takes a new ID
	Tenant                      // the keys of a removed tenant go
)

// Evidence is what a node knows when it is about to give up data.
type Evidence struct {
	Path Path
	// Empty means that there is nothing to lose.
	Empty bool
	// RolledBack means that this node was started from an old copy of its directory, and has not recovered.
	RolledBack bool
	// OldKeys means that the keys of a slot are from such a copy. Their present owner may have been rolled back too.
	OldKeys bool
	// Redundant means that there is evidence of another copy of all these keys, as after a slot migration.
	Redundant bool
	// Needed means that the node has a role that requires the data: it serves the slot, or is still a member.
	Needed bool
	// Continues means that the snapshot is a later state of this node's data.
	Continues bool
	// Sender describes the source of a snapshot. It is nil outside a cluster.
	Sender *Sender
}

// Sender is a cluster replica's own view of its primary.
type Sender struct {
	Current     bool // it has just answered on the cluster bus, and the record of that incarnation says that it is a primary
	RolledBack  bool // as Evidence.RolledBack
	WentBack    bool // it has restarted with a lower epoch or an earlier in-sync set, so it has left the shard's history
	Unconfirmed bool // the shard is synchronous, and this incarnation is not a confirmed member of the in-sync set
	Chosen      bool // CLUSTER REPLICATE has named this incarnation
	HasAll      bool // this incarnation had all of the replica's data when it took the replica's place as the primary
	Unclaimed   int  // how many slots have keys on the replica, although no primary claims them
}

// Action is what a node does with its data. The zero value keeps it.
type Action int

const (
	Refuse  Action = iota // keep it
	Wait                  // keep it, and ask again soon
	Retain                // give it up, but keep a copy on disk
	Discard               // give it up
)

// Verdict is the result of Decide.
type Verdict struct {
	Action Action
	Reason string // why the data stays; it completes "because ..."
}

// Allows reports whether the data may go.
func (v Verdict) Allows() bool { return v.Action == Retain || v.Action == Discard }

// Decide says what happens to the data.
func Decide(e Evidence) Verdict {
	if e.Needed {
		return Verdict{Refuse, "the role of this node requires the data"}
	}
	if e.Empty {
		return Verdict{Action: Discard}
	}
	switch e.Path {
	case Snapshot:
		return decideSnapshot(e)
	case Slot, Tenant:
		if e.RolledBack {
			return Verdict{Wait, "this node was started from an old copy of its directory"}
		}
		requested := e.Path == Tenant // an operator has removed it
		if (e.Redundant || requested) && !e.OldKeys {
			return Verdict{Action: Discard}
		}
		return Verdict{Action: Retain}
	case IgnoredFile, StartOver:
		return Verdict{Action: Retain}
	}
	return Verdict{Refuse, "no rule allows it"}
}

// decideSnapshot does not compare offsets, because a replica may be ahead of a primary that was properly elected.
func decideSnapshot(e Evidence) Verdict {
	switch s := e.Sender; {
	case s == nil:
	case s.WentBack:
		return Verdict{Refuse, "its primary has restarted with an older state than it had before"}
	case s.RolledBack:
		return Verdict{Wait, "its primary was started from an old copy of its directory"}
	case e.Continues:
	case !s.Current:
		return Verdict{Wait, "its primary has not confirmed its role on the cluster bus"}
	case s.Unclaimed > 0 && !s.Chosen:
		return Verdict{Refuse, fmt.Sprintf("no primary claims %d of the slots in which it has keys", s.Unclaimed)}
	case s.Unconfirmed:
		return Verdict{Wait, "the voters have not confirmed its primary as a member of the in-sync set"}
	}
	if e.Continues || e.Redundant || e.Sender != nil && e.Sender.HasAll {
		return Verdict{Action: Discard}
	}
	return Verdict{Action: Retain}
}
