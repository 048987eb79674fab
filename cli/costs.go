package cli

import (
	"fmt"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/migration"
	"clusternode/slots"
)

// measures are what rebalance can share out, and the metric of CLUSTER SLOT-STATS that says how much of it a slot has.
var measures = map[string]string{"slots": "", "keys": "key-count", "memory": "memory-bytes", "load": "cpu-usec"}

func setMeasure(o *options, v string) error {
	if _, ok := measures[v]; !ok {
		return fmt.Errorf("%q must be slots, keys, memory or load", v)
	}
	o.by = v
	return nil
}

// perUnit is what one key, byte or microsecond costs. A slot costs 1 by itself, so that those without keys are shared out as well; all of them
// together weigh as much as one unit.
const perUnit = slots.Count

// costs asks primaries what each slot counts.
func (s *session) costs(v *topology.View, nodes []*topology.Node) (migration.Costs, error) {
	costs := migration.EvenCosts()
	for _, n := range nodes {
		var err error
		switch s.o.by {
		case "slots":
		case "keys": // every version counts them
			var counts map[slots.Slot]int
			counts, err = n.KeysBySlot(&n.Slots)
			for slot, keys := range counts {
				costs[slot] += keys * perUnit
			}
		default:
			err = slotStatsOf(n, v, s.o.by, costs)
		}
		if err != nil {
			return nil, err
		}
	}
	return costs, nil
}

// slotStatsOf adds a measure that CLUSTER SLOT-STATS knows to the costs of a node's slots.
func slotStatsOf(n *topology.Node, v *topology.View, what string, costs migration.Costs) error {
	metric := measures[what]
	replies, err := n.Conn.All([]string{"CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", strconv.Itoa(slots.Count - 1)})
	if strings.HasPrefix(strings.ToLower(client.ErrorReply(err)), "err unknown") {
		return fmt.Errorf("%w\nThis server version supports only --by slots and --by keys", err)
	}
	if err != nil {
		return err
	}
	for _, entry := range replies[0].Elems { // slot, then names and values
		if len(entry.Elems) < 2 {
			continue
		}
		slot, err := strconv.Atoi(entry.Elems[0].Str)
		if err != nil || slot < 0 || slot >= slots.Count {
			return fmt.Errorf("%s: CLUSTER SLOT-STATS returned the invalid slot %q", n.Addr, entry.Elems[0].Str)
		}
		found := false
		for i, stats := 0, entry.Elems[1].Elems; i+1 < len(stats); i += 2 {
			if stats[i].Str == metric {
				value, _ := strconv.Atoi(stats[i+1].Str) // an integer reply
				costs[slot] += max(value, 0) * perUnit
				found = true
			}
		}
		switch {
		case found:
		case len(entry.Elems[1].Elems) > 2:
			return fmt.Errorf("%s does not report %s per slot, because its version has no metric %s: use --by slots or --by keys", n.Addr, what, metric)
		default:
			return fmt.Errorf("%s does not track %s per slot. Enable slot statistics, let clients run for a while, and try again:%s",
				n.Addr, what, v.Command("call", "CONFIG", "SET", "cluster-slot-stats-enabled", "yes"))
		}
	}
	return nil
}
