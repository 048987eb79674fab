package topology

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/safetext"
)

// ReadZones reads the availability-zone and the version of the nodes. INFO is used because Valkey 8 does not gossip it.
func (v *View) ReadZones() {
	v.Zones, v.Builds = map[*Node]string{}, map[*Node]Build{}
	nodes := v.Alive()
	infos := make([]string, len(nodes))
	_ = v.Each(nodes, func(n *Node) error { // a user without the INFO permission sees no zones
		infos[slices.Index(nodes, n)] = n.infoSection("server")
		return nil
	})
	for i, n := range nodes {
		v.Builds[n] = buildOf(infos[i])
		if zone := client.InfoField(infos[i], "availability_zone"); zone != "" {
			v.Zones[n] = zone
		}
	}
}

// machineWarnings reports the shards whose nodes all say that they run on one machine.
func (v *View) machineWarnings() (found []Problem) {
	for _, p := range v.Primaries() {
		replicas := v.Filter(func(r *Node) bool { return r.Primary == p.ID && !r.Standby })
		elsewhere := func(r *Node) bool { return r.machine != p.machine }
		if p.machine != "" && !p.Slots.Empty() && len(replicas) > 0 && !slices.ContainsFunc(replicas, elsewhere) {
			found = append(found, Problem{KindZones, fmt.Sprintf("%s and all of its replicas run on the machine %s. "+
				"Its failure takes down the shard. The autopilot moves a replica when a node runs on another machine.",
				p.Addr, safetext.Line(p.machine))})
		}
	}
	return found
}

// ZoneWarnings reports what the failure of one machine would take down, or of one availability zone if there are
// several.
func (v *View) ZoneWarnings() []Problem {
	found := v.machineWarnings()
	if len(v.Zones) == 0 {
		return found
	}
	warn := func(format string, args ...any) {
		found = append(found, Problem{KindZones, fmt.Sprintf(format, args...)})
	}
	var unset []string
	for _, n := range v.Alive() {
		if v.Zones[n] == "" {
			unset = append(unset, n.Addr)
		}
	}
	if len(unset) > 0 {
		warn("availability-zone is set on some nodes, but not on %s.", strings.Join(unset, " "))
	}
	var names []string // of the zones in which a replica can be elected
	for n, zone := range v.Zones {
		if !n.Standby {
			names = append(names, zone)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) < 2 {
		return found
	}
	voters := v.Filter(func(n *Node) bool { return !n.Replica() && !n.Slots.Empty() })
	remedy := "Give it a replica in another zone with CLUSTER REPLICATE or add-node."
	if v.Autopilot().Active() {
		remedy = "The autopilot moves a replica when it has a node for that in another zone."
	}
	votersIn := map[string]int{}
	for _, p := range voters {
		zone, replicas := v.Zones[p], v.Filter(func(r *Node) bool { return r.Primary == p.ID && !r.Standby })
		votersIn[zone]++
		if zone != "" && len(replicas) > 0 && !slices.ContainsFunc(replicas, func(r *Node) bool { return v.Zones[r] != zone }) {
			warn("%s and all of its replicas are in availability zone %s. A failure of that zone takes down the shard. %s", p.Addr, zone, remedy)
		}
	}
	fixed := v.Voters().Fixed() // VoterProblems judges those
	for _, zone := range names {
		// With two zones, one of them always has at least half of the primaries.
		if !fixed && len(names) > 2 && len(voters) > 2 && 2*votersIn[zone] >= len(voters) {
			warn("%d of %d primaries are in availability zone %s. If that zone fails, no majority is left for an automatic failover. "+
				"Promote replicas in other zones with failover, or let fixed voters decide with CLUSTER VOTERS SET 3.", votersIn[zone], len(voters), zone)
		}
	}
	return found
}
