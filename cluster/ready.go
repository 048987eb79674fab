package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// Ready is what the driver has to do after a call of the machine, in this
// order:
//
//  1. Save, if not nil: write nodes.conf. If it is to be synced, nothing below
//     may happen before it is. An admin call that led to it is answered then.
//  2. Publish View, if not nil, for the readers; then call Machine.Published. The
//     view of a replica, which serves nobody by it, may be published before 1.
//  3. Everything else, in any order. Messages to nodes without a link are
//     dropped: the machine repeats what still matters.
//
// A driver calls Ready after each call (or short batch of calls) and executes
// it whole before the next one, unless a slow Save makes it begin a Backlog.
type Ready struct {
	Save *Save
	// Rebound: a slot has a new owner. A driver can recognize a reshard by it, and keep Save in
	// another file for a while. Rewrite forbids that: an admin has asked for nodes.conf itself,
	// or the node's role or vote has changed.
	Rebound, Rewrite bool

	View *View

	Send []Send
	// Broadcast is news for memberlist's broadcast queue. What does not fit a
	// packet can be dropped: nodes also pull what they lack.
	Broadcast []Broadcast
	// Peers, when PeersChanged, is the whole list of nodes to keep a control
	// link to (in either direction), with the address to dial; links of nodes
	// that left the list are closed.
	Peers        []Peer
	PeersChanged bool
	// Meet lists addresses to dial once without knowing who is there; each
	// ends in MeetLink or MeetFailed with its token. The machine repeats
	// dials by itself.
	Meet []MeetDial
	// Renamed: the node has a new id (RESET HARD) or a new boot (RESET SOFT): links and
	// the memberlist instance made under the old one are replaced, with what they had to
	// tell. In another cluster that would join the two.
	Renamed bool
	// Lost are slots whose keys must be deleted: another node owns them now. Then call
	// Machine.Deleted.
	Lost *slots.Set
	// Resume: let clients' writes go on; so does a node that becomes a replica. Pause, if
	// not nil, comes after that: hold them back, then call Machine.Paused.
	Pause  *Pause
	Resume bool
	// Await, if not nil: call Machine.Reached when the node's data has everything up to there.
	Await *Position
	// Emptied: the node was a replica and was reset; its data set goes.
	Emptied bool
	// Log lines, in order.
	Log []LogLine
	// Events for CLUSTER EVENTS, in order. One with the ID of an earlier one updates it.
	Events []Event
}

// Empty reports whether there is nothing to do.
func (r *Ready) Empty() bool {
	return r.Save == nil && r.View == nil && len(r.Send) == 0 && len(r.Broadcast) == 0 && !r.PeersChanged &&
		len(r.Meet) == 0 && !r.Renamed && r.Lost == nil && !r.Emptied && len(r.Log) == 0 &&
		r.Pause == nil && !r.Resume && r.Await == nil && len(r.Events) == 0
}

// DropBinding drops what binds this node, or others, to something that has to be in nodes.conf first: votes, claims, memberships.
// What is left are heartbeats and questions.
func (r *Ready) DropBinding() {
	r.Broadcast = nil
	r.Send = slices.DeleteFunc(r.Send, func(s Send) bool {
		switch kind(s.Body[0]) {
		case kindPong:
			if len(s.Body) > heartbeatFlagsAt {
				s.Body[heartbeatFlagsAt] &^= heartbeatSaved
			}
			return false
		case kindPing, kindSync, kindWant, kindReports, kindFail, kindManualFailover, kindShared:
			return false
		}
		return true
	})
}

// Pause is a primary's part in a manual failover to a replica.
type Pause struct {
	Replica string
	For     time.Duration // at most
	attempt uint64        // of the replica
}

// Save is a new content of nodes.conf.
type Save struct {
	Text []byte
	// Raft, if not nil, is the new content of the Raft file, and Sync is set. It must be synced before Text is written,
	// and before the Text of any later Save.
	Raft []byte
	// Sync: other nodes will rely on it (epochs, membership, votes), so it must
	// be synced to the disk first. Otherwise it is enough that a kill after an
	// admin's answer leaves it there, and it can wait if no admin does.
	Sync bool

	state savedState
}

// savedRole is what must be in nodes.conf itself. A node that lost it with another file could vote twice, or
// replace its data with that of the primary that it has replaced.
type savedRole struct {
	primary   string
	voteEpoch uint64
}

// Send is one message over the control link of a node.
type Send struct {
	To   string // node id
	Body []byte // at most MaxMessage bytes
}

// Broadcast is news about one node; it replaces queued news about the same.
type Broadcast struct {
	ID   string
	Body []byte // a Delta: Machine.Merge of the others takes it
}

// Peer is a node that a link is kept to.
type Peer struct {
	ID   string
	Addr Address // Host "" while unknown: do not dial
}

// MeetDial is an address to dial for MEET.
type MeetDial struct {
	Token uint64
	Addr  Address
}

// Address is where a bus is reached.
type Address struct {
	Host string // IP address
	Port int    // bus port
}

// LogLevel is one of Redis' log levels.
type LogLevel uint8

const (
	LogDebug LogLevel = iota
	LogVerbose
	LogNotice
	LogWarning
)

// LogLine is one line for the node's log.
type LogLine struct {
	Level LogLevel
	Text  string
}

// Error is the text of an error reply, code included ("ERR ...").
type Error string

func (e Error) Error() string { return string(e) }

// SaveError wraps what made saving nodes.conf fail; drivers return it from
// admin calls.
type SaveError struct{ Err error }

func (e *SaveError) Error() string {
	return "ERR error saving the cluster node config: " + e.Err.Error()
}
func (e *SaveError) Unwrap() error { return e.Err }

// LinkInfo is one link for CLUSTER LINKS; the driver fills it.
type LinkInfo struct {
	Outbound   bool // direction "to", else "from"
	Node       string
	CreateTime int64  // unix ms
	Events     string // "rw", "r"
	// Bytes allocated for, and waiting in, the send buffer.
	SendBufAllocated, SendBufUsed int64
}
