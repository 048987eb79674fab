package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// Ready is the work that the driver must do after a call of the machine, in this order:
//
//  1. If Save is not nil, write nodes.conf. If Save.Sync is set, do nothing below
//     until the file is synced. Then reply to the command that caused the save.
//  2. If View is not nil, publish it. Then call Machine.Published. A replica serves
//     no slots of its own, so it may publish its view before step 1.
//  3. Do the rest in any order. Drop messages to nodes without a link: the machine
//     repeats those that still matter.
//
// A driver calls Ready after each call, or short batch of calls. It completes one Ready before the next, unless a slow
// Save makes it begin a Backlog.
type Ready struct {
	Save *Save
	// Rebound means that a slot has a new owner. A driver can recognize a reshard by it, and keep Save in a journal for a
	// while. Rewrite forbids that, because a command has asked for nodes.conf itself, or the node's role or vote has
	// changed.
	Rebound, Rewrite bool

	View *View

	Send []Send
	// Broadcast goes to memberlist's broadcast queue. An item that does not fit into a packet may be dropped, because nodes
	// also pull what they lack.
	Broadcast []Broadcast
	// If PeersChanged is set, Peers lists all nodes to keep a control link to, in either direction. Close the links of all
	// other nodes.
	Peers        []Peer
	PeersChanged bool
	// Meet lists addresses of unknown nodes. Dial each once, and pass its token to MeetLink or MeetFailed. The machine
	// requests retries itself.
	Meet []MeetDial
	// Probe lists addresses at which a member may be. Check who is there, without making a link, and call
	// Machine.Answered if it is the member. Dial the member there if it has no link. A probe may be dropped.
	Probe []Peer
	// Renamed means that the node has a new ID (RESET HARD) or incarnation (RESET SOFT). Replace the links and the
	// memberlist instance, and drop their queued messages, which could merge the node's old and new clusters.
	Renamed bool
	// Lost lists slots that another node owns now. Delete their keys, and then call Machine.Deleted.
	Lost *slots.Set
	// Resume ends the pause of client writes, as does becoming a replica. After that, if Pause is not nil, pause the writes
	// and call Machine.Paused.
	Pause  *Pause
	Resume bool
	// If Await is not nil, call Machine.Reached once the node has applied the replication stream up to that position.
	Await *Position
	// Emptied means that the node is no longer a replica, and its data set must be deleted.
	Emptied bool
	// Log lines, in order.
	Log []LogLine
	// Events for CLUSTER EVENTS, in order. One with the ID of an earlier one updates it.
	Events []Event
}

// Empty reports whether there is nothing to do.
func (r *Ready) Empty() bool {
	return r.Save == nil && r.View == nil && len(r.Send) == 0 && len(r.Broadcast) == 0 && !r.PeersChanged &&
		len(r.Meet) == 0 && len(r.Probe) == 0 && !r.Renamed && r.Lost == nil && !r.Emptied && len(r.Log) == 0 &&
		r.Pause == nil && !r.Resume && r.Await == nil && len(r.Events) == 0
}

// DropBinding drops the messages that must not be sent before nodes.conf is synced, such as votes, claims and
// memberships. Heartbeats and queries remain.
func (r *Ready) DropBinding() {
	r.Broadcast = nil
	r.Send = slices.DeleteFunc(r.Send, func(s Send) bool {
		switch kind(s.Body[0]) {
		case kindPong:
			if len(s.Body) > heartbeatFlagsAt {
				s.Body[heartbeatFlagsAt] &^= heartbeatSaved
			}
			return false
		case kindPing, kindOrigin, kindSync, kindWant, kindReports, kindLate, kindFail, kindManualFailover, kindShared,
			kindAddress:
			return false
		}
		return !measuresLag(s.Body)
	})
}

// Pause asks a primary to pause client writes for a manual failover to a replica.
type Pause struct {
	Replica string
	For     time.Duration // at most
	attempt uint64        // of the replica
	timeout time.Duration // of that attempt
}

// Save is a new content of nodes.conf.
type Save struct {
	Text []byte
	// Raft, if not nil, is the new content of the Raft file, and Sync is set. It must be synced before Text is written,
	// and before the Text of any later Save.
	Raft []byte
	// Sync means that other nodes will rely on the content (epochs, membership, votes), so it must be synced first.
	// Otherwise it only has to survive a crash of the process once a command is answered, and can be delayed if no command
	// waits.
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

// Broadcast is the state of one node. It replaces a queued broadcast about the same node.
type Broadcast struct {
	ID   string
	Body []byte // a delta for Machine.Merge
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

// Address is the address of a node's cluster bus.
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

// SaveError wraps the error of a failed write of nodes.conf. Drivers return it to CLUSTER commands.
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
