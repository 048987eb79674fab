package datasync

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
)

// filterDefaults returns a node's defaults for new filters and time series. A node that refuses CONFIG has none.
func (n syncNode) filterDefaults() map[string]string {
	values := map[string]string{}
	reply, err := n.Conn.Do("CONFIG", "GET", "[bc]f-*", "ts-*-policy", "ts-ignore-*", "ts-encoding", "ts-chunk-size-bytes")
	for i := 0; err == nil && i+1 < len(reply.Elems); i += 2 {
		value := strings.ToLower(reply.Elems[i+1].Str)
		if number, err := strconv.ParseFloat(value, 64); err == nil {
			value = fmt.Sprint(number)
		}
		values[reply.Elems[i].Str] = value
	}
	return values
}

// warnOfFilterDefaults names the directives that differ between the sides. Redis replicates BF.ADD, CF.ADD and
// TS.ADD without them, so the target would create other values.
func (y *Syncer) warnOfFilterDefaults(sources, targets []syncNode) {
	var from, to []map[string]string
	for _, n := range sources {
		hasDefaults := strings.Contains(n.info, "module:name=bf,") || strings.Contains(n.info, "module:name=timeseries,")
		if hasDefaults && client.InfoField(n.info, "clusternode_version") == "" {
			from = append(from, n.filterDefaults())
		}
	}
	for i := 0; i < len(targets) && len(from) > 0; i++ {
		to = append(to, targets[i].filterDefaults())
	}
	for _, name := range differingNames(from, to) {
		y.report.Warning(fmt.Sprintf("%s differs between the source and the target. Give all nodes the same value, or filters and time series that are created or expanded during the sync will differ.", name))
	}
}

func differingNames(from, to []map[string]string) []string {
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
