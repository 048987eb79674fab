package topology

import (
	"fmt"
	"strings"

	"clusternode/metrics"
	"clusternode/slots"
)

// FormatBytes writes a size as INFO does, such as "1.50M".
func FormatBytes(n int64) string { return metrics.Human(n) }

// Abridged keeps a list of ranges on its line.
func Abridged(ranges string) string {
	const most = 6
	words := strings.Fields(ranges)
	if len(words) <= most {
		return ranges
	}
	return fmt.Sprintf("%s ... (%d ranges)", strings.Join(words[:most], " "), len(words))
}

// SlotsOf are the slots of nodes, as plans want them.
func SlotsOf(nodes []*Node) []slots.Set {
	out := make([]slots.Set, len(nodes))
	for i, n := range nodes {
		out[i] = n.Slots
	}
	return out
}

// ShortID abbreviates a node ID for tables. Every subcommand accepts a prefix of an ID.
func ShortID(id string) string { return id[:min(len(id), 8)] }
