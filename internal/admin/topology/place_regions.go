package topology

import (
	"cmp"
	"fmt"
	"net"
	"slices"

	"clusternode/internal/command/errtext"
	"clusternode/internal/region"
	"clusternode/migration"
)

// regionVoters is the number of fixed voters that cluster-active-region implies.
const regionVoters = 3

// firstActiveRegion returns the cluster-active-region of new nodes, or "" if they do not use it. It returns an error
// if their directives could not start the mode.
func (v *View) firstActiveRegion() (string, error) {
	active, namedBy := "", ""
	for _, n := range v.Filter(func(n *Node) bool { return n.Regions.State == region.StateStarting }) {
		name, err := n.Conn.ConfigValue("cluster-active-region")
		if err != nil {
			return "", fmt.Errorf("cannot read cluster-active-region: %w", err)
		}
		if active != "" && name != active {
			return "", fmt.Errorf("cluster-active-region is %s on %s, but %s on %s: use the same value on all nodes", active, namedBy, name, n.Addr)
		}
		active, namedBy = name, n.Addr
	}
	regions, unplaced := v.RegionNames(), v.InRegion("")
	switch {
	case active == "" && len(regions) > 1:
		return "", fmt.Errorf("the nodes are in %d regions, but none says which is active. Restart them with cluster-active-region, such as --cluster-active-region %s",
			len(regions), v.Filter(func(n *Node) bool { return n.Region != "" })[0].Region)
	case active == "":
		return "", nil
	case len(unplaced) > 0:
		return "", fmt.Errorf("cluster-active-region needs cluster-region on every node, but it is missing on %s. Set it there, which needs a release with regions", names(unplaced))
	case !slices.Contains(regions, active):
		return "", fmt.Errorf("cluster-active-region is %s, but no node has that cluster-region. Add the nodes of that region, or correct the directive", active)
	}
	return active, nil
}

// placeStandbys distributes the data nodes of each standby region evenly over the shards. Where it can, it keeps the
// standbys of a shard in different zones and on different hosts.
func (v *View) placeStandbys(l *Layout) error {
	l.Standbys = make([][]int, len(l.Primaries))
	for _, name := range v.RegionNames() {
		var free []int
		for i, n := range v.Nodes {
			if n.Region == name && !n.Witness {
				free = append(free, i)
			}
		}
		if name == l.ActiveRegion || len(free) == 0 {
			continue
		}
		if len(free) < len(l.Primaries) {
			return fmt.Errorf("region %s has %s, but needs a standby for each of the %d shards. Add nodes there, or raise --replicas for fewer shards",
				name, errtext.Count(len(free), "data node"), len(l.Primaries))
		}
		for turn := range len(free) {
			shard := turn % len(l.Primaries)
			best := slices.MinFunc(free, func(a, b int) int {
				return slices.Compare(v.standbyCost(a, l.Standbys[shard], free), v.standbyCost(b, l.Standbys[shard], free))
			})
			l.Standbys[shard] = append(l.Standbys[shard], best)
			free = slices.DeleteFunc(free, func(i int) bool { return i == best })
		}
	}
	return nil
}

// standbyCost ranks a node for a shard. Of equals, it prefers the zone and host with the most free nodes, so that the last
// shard still has a choice.
func (v *View) standbyCost(node int, siblings, free []int) []int {
	shared := func(others []int) (zone, host int) {
		n := v.Nodes[node]
		for _, i := range others {
			o := v.Nodes[i]
			if o.Region == n.Region && v.Zones[o] == v.Zones[n] {
				zone++
			}
			if o.dialedHost() == n.dialedHost() {
				host++
			}
		}
		return zone, host
	}
	zone, host := shared(siblings)
	freeInZone, freeOnHost := shared(free)
	return []int{zone, host, -freeInZone, -freeOnHost}
}

// dialedHost is the host of Addr.
func (n *Node) dialedHost() string {
	host, _, _ := net.SplitHostPort(n.Addr)
	return host
}

// AddStandbys makes the standbys of a new cluster replicas. It waits for the active region first, so that they
// never join an in-sync set.
func (v *View) AddStandbys(s *Access, layout Layout) error {
	if layout.ActiveRegion == "" {
		return nil
	}
	if err := v.AwaitRegions(s); err != nil {
		return fmt.Errorf("the cluster exists without standbys, because %w\nTo add them, repeat the command with --if-needed", err)
	}
	return v.Follow(migration.Placement{Primaries: layout.Primaries, Replicas: layout.Standbys})
}

// AwaitRegions waits until every node knows that the mode is on.
func (v *View) AwaitRegions(s *Access) error {
	return s.Await(SettleLimit, func() error {
		return v.Each(v.Alive(), func(n *Node) error {
			if err := n.Refresh(); err != nil || n.Regions.On() {
				return err
			}
			return fmt.Errorf("the regions have not started on %s. They are waiting for %s", n.Addr, cmp.Or(n.Regions.WaitsFor, "the voters"))
		})
	})
}
