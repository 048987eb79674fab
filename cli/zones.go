package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
)

// readZones reads the availability-zone and the version of the nodes. INFO is used because Valkey 8 does not gossip it.
func (v *view) readZones() {
	v.zones, v.builds = map[*node]string{}, map[*node]build{}
	nodes := v.alive()
	infos := make([]string, len(nodes))
	_ = v.each(nodes, func(n *node) error { // a user without the INFO permission sees no zones
		infos[slices.Index(nodes, n)] = n.infoSection("server")
		return nil
	})
	for i, n := range nodes {
		v.builds[n] = buildOf(infos[i])
		if zone := client.InfoField(infos[i], "availability_zone"); zone != "" {
			v.zones[n] = zone
		}
	}
}

// zoneWarnings reports what the failure of one availability zone would take down, if the cluster spans several.
func (v *view) zoneWarnings() []problem {
	if len(v.zones) == 0 {
		return nil
	}
	var found []problem
	warn := func(format string, args ...any) {
		found = append(found, problem{kindZones, fmt.Sprintf(format, args...)})
	}
	var unset []string
	for _, n := range v.alive() {
		if v.zones[n] == "" {
			unset = append(unset, n.addr)
		}
	}
	if len(unset) > 0 {
		warn("availability-zone is set on some nodes, but not on %s.", strings.Join(unset, " "))
	}
	names := slices.Compact(slices.Sorted(maps.Values(v.zones)))
	if len(names) < 2 {
		return found
	}
	voters := v.filter(func(n *node) bool { return !n.replica() && !n.Slots.Empty() })
	votersIn := map[string]int{}
	for _, p := range voters {
		zone, replicas := v.zones[p], v.replicasOf(p.ID)
		votersIn[zone]++
		if zone != "" && len(replicas) > 0 && !slices.ContainsFunc(replicas, func(r *node) bool { return v.zones[r] != zone }) {
			warn("%s and all of its replicas are in availability zone %s. A failure of that zone takes down the shard. "+
				"Give it a replica in another zone with CLUSTER REPLICATE or add-node.", p.addr, zone)
		}
	}
	for _, zone := range names {
		// With two zones, one of them always has at least half of the primaries.
		if len(names) > 2 && len(voters) > 2 && 2*votersIn[zone] >= len(voters) {
			warn("%d of %d primaries are in availability zone %s. If that zone fails, no majority is left for an automatic failover. "+
				"Promote replicas in other zones with failover.", votersIn[zone], len(voters), zone)
		}
	}
	return found
}
