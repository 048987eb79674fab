package raftdoc

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
)

// Members is a Raft configuration. IDs are not 0, and are never reused.
type Members struct {
	Voters   []uint64
	Outgoing []uint64 // the previous voters, while the configuration is joint
	Learners []uint64
}

// Position is a place in the log.
type Position struct{ Index, Term uint64 }

// Version is the committed state at a position.
type Version struct {
	Position
	Members
	Data []byte
}

func (v *Version) snapshot() *pb.Snapshot {
	state := &pb.ConfState{Voters: v.Voters, VotersOutgoing: v.Outgoing, Learners: v.Learners}
	return &pb.Snapshot{Data: v.Data, Metadata: &pb.SnapshotMetadata{Index: new(v.Index), Term: new(v.Term), ConfState: pb.EnsureConfState(state)}}
}

func versionOf(s *pb.Snapshot) Version {
	meta := s.GetMetadata()
	return Version{Position{meta.GetIndex(), meta.GetTerm()}, membersOf(meta.GetConfState()), s.GetData()}
}

func membersOf(s *pb.ConfState) Members {
	return Members{s.GetVoters(), s.GetVotersOutgoing(), s.GetLearners()}
}

// change is the configuration change that leads to next, or nil if there is no difference.
func (m Members) change(next Members) *pb.ConfChangeV2 {
	c := new(pb.ConfChangeV2)
	if len(m.Outgoing) > 0 {
		if len(next.Outgoing) > 0 {
			return nil
		}
		return c // an empty change leaves the joint configuration
	}
	add := func(kind pb.ConfChangeType, ids, except []uint64) {
		for _, id := range ids {
			if !slices.Contains(except, id) {
				c.Changes = append(c.Changes, &pb.ConfChangeSingle{Type: new(kind), NodeId: new(id)})
			}
		}
	}
	add(pb.ConfChangeAddNode, next.Voters, m.Voters)
	add(pb.ConfChangeAddLearnerNode, next.Learners, m.Learners)
	add(pb.ConfChangeRemoveNode, slices.Concat(m.Voters, m.Learners), slices.Concat(next.Voters, next.Learners))
	if len(c.Changes) == 0 {
		return nil
	}
	if len(next.Outgoing) > 0 {
		c.Transition = new(pb.ConfChangeTransitionJointExplicit)
	}
	return c
}
