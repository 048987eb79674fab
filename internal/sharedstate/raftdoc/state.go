package raftdoc

import (
	"errors"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// Encode returns the state that must survive a restart: the member's ID, term and vote, the applied version and the
// entries after it. The format is a raftpb.Message with these fields.
func (n *Node) Encode() []byte {
	hard := n.hardState()
	b, err := proto.Marshal(&pb.Message{
		From: new(n.id), Term: new(hard.GetTerm()), Vote: new(hard.GetVote()),
		Snapshot: n.applied.snapshot(), Entries: n.entriesAfter(n.applied.Index),
	})
	must(err) // no field can be invalid
	return b
}

// Load restarts a member from the result of Encode.
func Load(id uint64, state []byte) (*Node, error) {
	saved := new(pb.Message)
	if err := proto.Unmarshal(state, saved); err != nil {
		return nil, err
	}
	if saved.GetFrom() != id {
		return nil, errors.New("the state is that of another member")
	}
	n := &Node{id: id}
	if n.restart(versionOf(saved.GetSnapshot()), &pb.HardState{Term: saved.Term, Vote: saved.Vote}, saved.GetEntries()); n.err != nil {
		return nil, n.err
	}
	return n, nil
}
