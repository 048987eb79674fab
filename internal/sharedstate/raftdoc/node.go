package raftdoc

import (
	"errors"
	"fmt"
	"io"
	"log"
	"math"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// ErrMessage is returned for bytes that are not a Raft message from that sender to this node.
var ErrMessage = errors.New("raftdoc: malformed message")

// Node is one member of a Raft group.
type Node struct {
	id      uint64
	storage *raft.MemoryStorage
	raw     *raft.RawNode
	applied Version
	changed bool // since the last Drain
	err     error
}

// Message is an encoded Raft message.
type Message struct {
	To   uint64
	Body []byte
}

// Start makes a member that has never voted or acknowledged an entry, from a committed version.
func Start(id uint64, v Version) *Node {
	n := &Node{id: id, changed: true}
	n.restart(v, &pb.HardState{}, nil)
	return n
}

// restart is what a start from a file with this content does.
func (n *Node) restart(v Version, hard *pb.HardState, entries []*pb.Entry) {
	defer n.guard()
	if hard.GetTerm() < v.Term {
		hard = &pb.HardState{Term: new(v.Term)}
	}
	hard = &pb.HardState{Term: new(hard.GetTerm()), Vote: new(hard.GetVote()), Commit: new(v.Index)}
	n.applied, n.storage = v, raft.NewMemoryStorage()
	must(n.storage.ApplySnapshot(v.snapshot()))
	must(n.storage.Append(entries))
	must(n.storage.SetHardState(hard))
	raw, err := raft.NewRawNode(&raft.Config{
		ID: n.id, Storage: n.storage, Applied: v.Index, ElectionTick: 10, HeartbeatTick: 1,
		MaxSizePerMsg: 1, MaxCommittedSizePerReady: math.MaxUint64, MaxInflightMsgs: 16, // one entry per message
		PreVote: true, StepDownOnRemoval: true, DisableProposalForwarding: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	must(err)
	n.raw = raw
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// guard turns a panic into Err. The library panics if the log contradicts the leader, as after a restore of old files.
func (n *Node) guard() {
	if p := recover(); p != nil {
		n.err = fmt.Errorf("raft: %v", p)
	}
}

// Err is not nil once the state is known to be invalid. The node must then be dropped.
func (n *Node) Err() error { return n.err }

// Applied is the latest committed version that this member knows.
func (n *Node) Applied() Version { return n.applied }

// Install takes a committed version that did not come through Raft. It restarts the member, which is always safe.
func (n *Node) Install(v Version) {
	if n.err != nil || v.Index <= n.applied.Index {
		return
	}
	var kept []*pb.Entry
	if term, err := n.storage.Term(v.Index); err == nil && term == v.Term { // else no later entry can be committed
		kept = n.entriesAfter(v.Index)
	}
	n.changed = true
	n.restart(v, n.hardState(), kept)
}

func (n *Node) hardState() *pb.HardState {
	hard, _, _ := n.storage.InitialState() // a MemoryStorage returns no error
	return hard
}

func (n *Node) lastIndex() uint64 {
	last, _ := n.storage.LastIndex()
	return last
}

func (n *Node) entriesAfter(index uint64) []*pb.Entry {
	if index >= n.lastIndex() {
		return nil
	}
	entries, _ := n.storage.Entries(index+1, n.lastIndex()+1, math.MaxUint64) // the range is in the log
	return entries
}

// Step takes a message of another member.
func (n *Node) Step(from uint64, body []byte) error {
	msg := new(pb.Message)
	if proto.Unmarshal(body, msg) != nil || msg.GetFrom() != from || msg.GetTo() != n.id {
		return ErrMessage
	}
	switch msg.GetType() {
	case pb.MsgApp, pb.MsgAppResp, pb.MsgVote, pb.MsgVoteResp, pb.MsgPreVote, pb.MsgPreVoteResp, pb.MsgSnap, pb.MsgHeartbeat, pb.MsgHeartbeatResp:
		n.call(func() { _ = n.raw.Step(msg) }) // fails for the response of a removed member
	}
	return nil
}

func (n *Node) call(f func()) {
	defer n.guard()
	if n.err == nil {
		f()
	}
}

// Campaign starts an election, unless this member is the leader or a learner.
func (n *Node) Campaign() { n.call(func() { _ = n.raw.Campaign() }) }

// Heartbeat makes a leader send heartbeats, and repeat what was lost.
func (n *Node) Heartbeat() {
	if n.Leader() == n.id {
		n.call(n.raw.Tick)
	}
}

// Leader is the ID of the leader, or 0 if none is known. A leader that is cut off does not notice its replacement.
func (n *Node) Leader() uint64 {
	if n.err != nil {
		return 0
	}
	return n.raw.BasicStatus().Lead
}

// CanPropose reports whether this member is the leader and has applied its whole log.
func (n *Node) CanPropose() bool {
	return n.Leader() == n.id && !n.raw.HasReady() && n.applied.Index == n.lastIndex()
}

// Current reports whether a member has acknowledged the whole log of this leader.
func (n *Node) Current(id uint64) bool {
	return n.err == nil && n.raw.Status().Progress[id].Match == n.lastIndex()
}

// Propose offers the version that follows Applied; call it only if CanPropose. A change of the members must add or
// remove one learner, or enter or leave a joint configuration. The proposal may be lost.
func (n *Node) Propose(data []byte, members Members) {
	n.call(func() {
		if change := n.applied.change(members); change != nil {
			change.Context = data
			_ = n.raw.ProposeConfChange(change)
		} else {
			_ = n.raw.Propose(data)
		}
	})
}

// Drain applies what is committed and returns the messages to send. If changed, they must wait until Encode is synced.
func (n *Node) Drain() (messages []Message, changed bool) {
	n.call(func() {
		for n.raw.HasReady() {
			r := n.raw.Ready()
			n.store(&r)
			n.raw.Advance(r)
			for _, msg := range r.Messages {
				body, err := proto.Marshal(msg)
				must(err)
				messages = append(messages, Message{msg.GetTo(), body})
				if msg.GetType() == pb.MsgSnap { // if it is lost, the next probe shows that
					n.raw.ReportSnapshot(msg.GetTo(), raft.SnapshotFinish)
				}
			}
		}
	})
	changed, n.changed = n.changed, false
	return messages, changed
}

// store puts a Ready into the storage, applies its committed entries and compacts the log.
func (n *Node) store(r *raft.Ready) {
	if !raft.IsEmptySnap(r.Snapshot) {
		must(n.storage.ApplySnapshot(r.Snapshot))
		n.applied, n.changed = versionOf(r.Snapshot), true
	}
	must(n.storage.Append(r.Entries))
	if !raft.IsEmptyHardState(r.HardState) {
		must(n.storage.SetHardState(r.HardState))
	}
	n.changed = n.changed || r.MustSync || len(r.CommittedEntries) > 0
	for _, e := range r.CommittedEntries {
		n.apply(e)
	}
	if len(r.CommittedEntries) > 0 {
		_, err := n.storage.CreateSnapshot(n.applied.Index, n.applied.snapshot().GetMetadata().GetConfState(), n.applied.Data)
		must(err)
		must(n.storage.Compact(n.applied.Index))
	}
}

func (n *Node) apply(e *pb.Entry) {
	n.applied.Position = Position{e.GetIndex(), e.GetTerm()}
	data := e.GetData()
	if e.GetType() == pb.EntryConfChangeV2 {
		change := new(pb.ConfChangeV2)
		must(proto.Unmarshal(data, change))
		n.applied.Members, data = membersOf(n.raw.ApplyConfChange(change)), change.GetContext()
	}
	if len(data) > 0 { // a new leader's first entry is empty, and so is a refused configuration change
		n.applied.Data = data
	}
}

// Log returns the applied document and those that are proposed after it.
func (n *Node) Log() [][]byte {
	return append([][]byte{n.applied.Data}, documentsOf(n.entriesAfter(n.applied.Index))...)
}

// Proposals returns the documents that a message would add to the log.
func Proposals(body []byte) [][]byte {
	msg := new(pb.Message)
	if proto.Unmarshal(body, msg) != nil {
		return nil
	}
	return documentsOf(msg.GetEntries())
}

func documentsOf(entries []*pb.Entry) (list [][]byte) {
	for _, e := range entries {
		data := e.GetData()
		if change := new(pb.ConfChangeV2); e.GetType() == pb.EntryConfChangeV2 && proto.Unmarshal(data, change) == nil {
			data = change.GetContext()
		}
		if len(data) > 0 {
			list = append(list, data)
		}
	}
	return list
}
