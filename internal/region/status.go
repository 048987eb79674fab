package region

import (
	"slices"
	"strings"
)

// The values of Status.State.
const (
	StateOff       = "off"
	StateStarting  = "starting" // cluster-active-region is set, but the mode is not on yet
	StateOn        = "on"
	StateSwitching = "switching"
	StatePromoting = "promoting" // a promotion has not reached every shard
)

// Status is what a node reports about the regions. It is immutable, except for the value of Lag.
type Status struct {
	Document
	State string
	// WaitsFor completes "waiting for" in the states starting, switching and promoting. It may be "".
	WaitsFor string
	// DeletionWaitsFor does so while this primary keeps the keys of migrated slots for a standby that does not respond.
	DeletionWaitsFor string

	// Self is this node.
	Self Member
	// Members are all nodes, by ascending ID. The list is empty if no node has a region and the mode is off.
	Members []Member
	// Lag is measured by a replica whose primary is in another region.
	Lag *Gauge
}

// Member is a node in a Status.
type Member struct {
	ID, Region string
	Primary    string // the ID of its primary, or ""
	Owner      bool   // it is a primary with slots
	Standby    bool
	// Synced means that it is a replica that responds, receives its primary's stream and has a complete copy.
	Synced bool
	// Obsolete means that a promotion has given up its copy.
	Obsolete bool
	// Claims is the promotion under which a primary got its slots.
	Claims Promotion
}

// Status describes the state for the node with this ID. The caller adds what only that node knows.
func (s *State) Status(self string) Status {
	status := Status{Document: s.Document, State: StateOn}
	_, status.WaitsFor = s.Advance()
	switch {
	case s.Promoting():
		status.State = StatePromoting
	case s.Switching():
		status.State = StateSwitching
	case s.firstRegion() != "":
		status.State = StateStarting
	case !s.On():
		status.State = StateOff
	}
	status.Members = make([]Member, len(s.Nodes))
	for i := range s.Nodes {
		n := &s.Nodes[i]
		status.Members[i] = Member{
			ID: n.ID, Region: n.Name, Primary: n.Primary, Owner: n.Owner, Standby: s.Standby(n.Name),
			Synced: n.Synced && n.Connected, Obsolete: s.Obsolete(&n.Record), Claims: n.Claims,
		}
	}
	status.Self = status.Member(self)
	return status
}

// Member returns the node with this ID, or the zero value.
func (s *Status) Member(id string) Member {
	at, found := slices.BinarySearchFunc(s.Members, id, func(m Member, id string) int { return strings.Compare(m.ID, id) })
	if !found {
		return Member{}
	}
	return s.Members[at]
}

// Distant reports whether a member is a standby in another region than this node. Writes do not wait for it, and this
// node does not offer it for reads.
func (s *Status) Distant(id string) bool {
	m := s.Member(id)
	return m.Standby && m.Region != s.Self.Region
}
