package migration

import "slices"

// PlaceInZones is like Place, but keeps the nodes of a shard in different availability zones as well as on different hosts.
// zones has the zone of each node, or "". A node without a zone is assumed to share one only with the nodes on its host that have none.
func PlaceInZones(hosts, zones []string, replicas int) (Placement, error) {
	return PlaceAtLeast(MinPrimaries, hosts, zones, replicas)
}

// PlaceAtLeast is like PlaceInZones with another minimum number of primaries. A cluster with fixed voters needs only one.
func PlaceAtLeast(primaries int, hosts, zones []string, replicas int) (Placement, error) {
	primaries = max(primaries, 1)
	if !slices.ContainsFunc(zones, func(z string) bool { return z != "" }) {
		return place(primaries, hosts, replicas)
	}
	domains := failureDomains(hosts, zones)
	order := interleave(hosts) // so that the primaries within a zone are on different hosts
	ordered := make([]string, len(order))
	for i, node := range order {
		ordered[i] = domains[node]
	}
	p, err := place(primaries, ordered, replicas)
	if err != nil {
		return p, err
	}
	for _, nodes := range append([][]int{p.Primaries}, p.Replicas...) {
		for i, at := range nodes {
			nodes[i] = order[at]
		}
	}
	p.separate(domains, hosts)
	return p, nil
}

// failureDomains returns a label for each node that is equal for the nodes that PlaceInZones takes to be in one zone.
func failureDomains(hosts, zones []string) []string {
	domains := make([]string, len(hosts))
	for i, host := range hosts {
		domains[i] = "host " + host
		if zones[i] != "" {
			domains[i] = "zone " + zones[i]
		}
	}
	return domains
}
