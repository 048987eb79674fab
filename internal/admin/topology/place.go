package topology

import (
	"fmt"
	"slices"
	"strconv"

	"clusternode/internal/command/errtext"
	"clusternode/migration"
)

// Layout is the plan for a new cluster. Its indices refer to the nodes of the view.
type Layout struct {
	migration.Placement
	Hosts, Zones []string // of the primaries and their replicas
	Witnesses    []*Node
	Voters       int // the nodes' cluster-voters

	ActiveRegion string  // the nodes' cluster-active-region, or ""
	Standbys     [][]int // by shard, as Replicas
}

// dataNodes returns the nodes that are not witnesses.
func (v *View) dataNodes() []*Node { return v.Filter(func(n *Node) bool { return !n.Witness }) }

// Place plans a cluster of the view's empty nodes. It moves the standbys and then the witnesses to the end of the view.
func (v *View) Place(replicas int) (Layout, error) {
	for _, n := range v.Nodes {
		if n.Voters.State == VotersOff && n.Voters.Wanted == 0 { // A node that has just started may not report its directive yet.
			n.Voters.Wanted, _ = strconv.Atoi(n.Setting("cluster-voters")) // 0 if it does not tell
		}
	}
	active, err := v.firstActiveRegion()
	if err != nil {
		return Layout{}, err
	}
	serves := func(n *Node) bool { return active == "" || n.Region == active }
	data := v.Filter(func(n *Node) bool { return !n.Witness && serves(n) })
	standbys := v.Filter(func(n *Node) bool { return !n.Witness && !serves(n) })
	l := Layout{Witnesses: v.Filter(func(n *Node) bool { return n.Witness }), Voters: v.WantedVoters(), ActiveRegion: active}
	v.Nodes = slices.Concat(data, standbys, l.Witnesses)
	if others := v.Filter(func(n *Node) bool { return n.Voters.Wanted != 0 && n.Voters.Wanted != l.Voters }); len(others) > 0 {
		return l, fmt.Errorf("cluster-voters is %d on %s, but %d on other nodes: use the same value on all", others[0].Voters.Wanted, names(others), l.Voters)
	}
	where := ""
	if active != "" {
		where, l.Voters = " in the active region "+active, max(l.Voters, regionVoters)
		if count := len(v.InRegion(active)); count < l.Voters {
			return l, fmt.Errorf("the active region %s needs %d nodes to vote, but has %d: add data nodes there, or nodes with cluster-witness yes", active, l.Voters, count)
		}
	}
	if len(v.Nodes) < l.Voters {
		return l, fmt.Errorf("cluster-voters %d needs at least %[1]d nodes, but the cluster would have %d: add data nodes, or nodes with cluster-witness yes", l.Voters, len(v.Nodes))
	}
	if len(data) <= replicas && l.Voters != 0 {
		return l, fmt.Errorf("a primary with %s needs %s%s, but there are only %d; a witness does not count",
			errtext.Count(replicas, "replica"), errtext.Count(replicas+1, "data node"), where, len(data))
	}
	v.ReadZones()
	for _, n := range data {
		l.Hosts, l.Zones = append(l.Hosts, n.dialedHost()), append(l.Zones, v.Zones[n])
	}
	least := migration.MinPrimaries
	if l.Voters != 0 {
		least = 1
	}
	if l.Placement, err = migration.PlaceAtLeast(least, l.Hosts, l.Zones, replicas); err != nil {
		return l, fmt.Errorf("%w. For fewer primaries, start at least 3 clusternode nodes with cluster-voters 3: "+
			"then even one primary with two replicas, or with one replica and a witness, fails over automatically", err)
	}
	if active != "" {
		err = v.placeStandbys(&l)
	}
	return l, err
}
