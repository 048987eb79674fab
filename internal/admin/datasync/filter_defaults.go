package datasync

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
)

// filterDefaults returns a node's bf-* and cf-* directives. A node that refuses CONFIG has none.
func (n syncNode) filterDefaults() map[string]float64 {
	values := map[string]float64{}
	reply, err := n.Conn.Do("CONFIG", "GET", "[bc]f-*")
	for i := 0; err == nil && i+1 < len(reply.Elems); i += 2 {
		if value, err := strconv.ParseFloat(reply.Elems[i+1].Str, 64); err == nil {
			values[reply.Elems[i].Str] = value
		}
	}
	return values
}

// warnOfFilterDefaults names the directives that differ between the sides. Redis replicates BF.ADD and CF.ADD
// unchanged, so the target would create other filters.
func (y *Syncer) warnOfFilterDefaults(sources, targets []syncNode) {
	var from, to []map[string]float64
	for _, n := range sources {
		if client.InfoField(n.info, "clusternode_version") == "" && strings.Contains(n.info, "module:name=bf,") {
			from = append(from, n.filterDefaults())
		}
	}
	for i := 0; i < len(targets) && len(from) > 0; i++ {
		to = append(to, targets[i].filterDefaults())
	}
	for _, name := range differingNames(from, to) {
		y.report.Warning(fmt.Sprintf("%s differs between the source and the target. Give all nodes the same value, or filters that are created or expanded during the sync will differ.", name))
	}
}

func differingNames(from, to []map[string]float64) []string {
	names := map[string]bool{}
	for _, source := range from {
		for _, target := range to {
			for name, value := range source {
				if other, ok := target[name]; ok && other != value {
					names[name] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}
