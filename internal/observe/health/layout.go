package health

import (
	"maps"
	"slices"
)

// Layout is where a cluster has its votes and the copies of its shards. The lists hold node IDs.
type Layout struct {
	Members []Member
	// Fixed means that a fixed list of nodes votes. Otherwise Voters are the primaries with slots.
	Fixed      bool
	Changing   bool // the list is being started, changed or stopped
	Wanted     int
	WaitsFor   string
	Voters     []string
	Former     []string // during a change, a majority of them is needed too
	Abstaining []string
	Regions    Regions
}

// Member is a node of a Layout.
type Member struct {
	ID, Address, Zone string
	Primary           string // the ID of a replica's primary
	Up                bool
	OwnsSlots         bool
	Promotable        bool // it is a replica that may be elected
	Witness           bool

	Region  string
	Standby bool // it is outside the active region
	Synced  bool // it is a standby with a complete copy, and receives its primary's stream
}

// Risk is a node or an availability zone whose loss would stop the cluster or a shard until an operator acts.
type Risk struct {
	Node string `json:"node,omitempty"` // its ID; either this or Zone is set
	Zone string `json:"availability_zone,omitempty"`
	// Majority means that no majority of the voters would be left.
	Majority bool `json:"majority"`
	// OnlyCopy are the primaries whose shards would have no copy left, and NotPromotable those whose remaining replicas
	// cannot be elected.
	OnlyCopy      []string `json:"only_copy,omitempty"`
	NotPromotable []string `json:"no_promotable_replica,omitempty"`
}

// Risks lists the nodes, and then the zones, that are single points of failure, given the nodes that are down.
// What is lost already is not a risk.
func (l *Layout) Risks() []Risk {
	var owners []*Member
	replicas, zones := map[string][]*Member{}, map[string]bool{}
	for i := range l.Members {
		m := &l.Members[i]
		if !m.Up {
			continue
		}
		if m.OwnsSlots {
			owners = append(owners, m)
		} else if m.Primary != "" {
			replicas[m.Primary] = append(replicas[m.Primary], m)
		}
		if m.Zone != "" {
			zones[m.Zone] = true
		}
	}
	risks := []Risk{}
	tallies := l.tallies()
	judge := func(r Risk, owners []*Member, lost func(*Member) bool) {
		r.Majority = !slices.ContainsFunc(tallies, func(t tally) bool { return t.spare < 0 }) &&
			slices.ContainsFunc(tallies, func(t tally) bool { return t.byNode[r.Node]+t.byZone[r.Zone] > t.spare })
		for _, p := range owners {
			switch left := replicas[p.ID]; {
			case !p.OwnsSlots || !lost(p):
			case !slices.ContainsFunc(left, func(m *Member) bool { return !lost(m) }):
				r.OnlyCopy = append(r.OnlyCopy, p.ID)
			case !slices.ContainsFunc(left, func(m *Member) bool { return !lost(m) && m.Promotable }):
				r.NotPromotable = append(r.NotPromotable, p.ID)
			}
		}
		if r.Majority || len(r.OnlyCopy)+len(r.NotPromotable) > 0 {
			risks = append(risks, r)
		}
	}
	for i := range l.Members {
		if node := &l.Members[i]; node.Up {
			judge(Risk{Node: node.ID}, []*Member{node}, func(m *Member) bool { return m == node })
		}
	}
	for _, zone := range slices.Sorted(maps.Keys(zones)) {
		judge(Risk{Zone: zone}, owners, func(m *Member) bool { return m.Zone == zone })
	}
	return risks
}

// HasMajority reports whether enough voters are up for an election.
func (l *Layout) HasMajority() bool {
	tallies := l.tallies()
	return len(tallies) > 0 && !slices.ContainsFunc(tallies, func(t tally) bool { return t.spare < 0 })
}

// tally counts the votes that one list of voters can cast.
type tally struct {
	spare          int // beyond a majority; negative if there is none
	byNode, byZone map[string]int
}

func (l *Layout) tallies() (all []tally) {
	for _, list := range [][]string{l.Voters, l.Former} {
		if len(list) == 0 {
			continue
		}
		listed := make(map[string]bool, len(list))
		for _, id := range list {
			listed[id] = !slices.Contains(l.Abstaining, id)
		}
		t := tally{-(len(list)/2 + 1), map[string]int{}, map[string]int{}}
		for _, m := range l.Members {
			if m.Up && listed[m.ID] {
				t.spare++
				t.byNode[m.ID]++
				t.byZone[m.Zone]++
			}
		}
		delete(t.byZone, "")
		all = append(all, t)
	}
	return all
}
