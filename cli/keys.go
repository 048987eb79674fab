package cli

import (
	"fmt"
	"strconv"

	"clusternode/resp"
	"clusternode/slots"
)

// keysBySlot counts the keys of a node in each of some slots, over all databases.
func (n *node) keysBySlot(set *slots.Set) (map[slots.Slot]int, error) {
	var commands [][]string
	for _, s := range slotWords(set) {
		commands = append(commands, []string{"CLUSTER", "COUNTKEYSINSLOT", s})
	}
	dbs, err := n.usedDatabases()
	if err != nil {
		return nil, err
	}
	out := map[slots.Slot]int{}
	for _, db := range dbs {
		var replies []resp.Value
		err := n.inDatabase(db, func() (err error) {
			replies, err = n.conn.All(commands...)
			return err
		})
		if err != nil {
			return nil, err
		}
		i := 0
		for s := range set.All() {
			if keys, _ := strconv.Atoi(replies[i].Str); keys > 0 { // an integer reply
				out[s] += keys
			}
			i++
		}
	}
	return out, nil
}

// strays finds keys in slots that are not their node's.
func (v *view) strays() ([]problem, error) {
	var out []problem
	for _, n := range v.primaries() {
		counts, err := n.keysBySlot(slots.Full())
		if err != nil {
			return nil, err
		}
		var where slots.Set
		keys := 0
		for s, c := range counts {
			if !n.Slots.Has(s) {
				where.Add(s)
				keys += c
			}
		}
		if keys > 0 {
			out = append(out, problem{kindStrays, fmt.Sprintf("%s has %s in slots that it does not own: %s. %s", n.addr, count(keys, "key"), &where, v.fixAdvice())})
		}
	}
	return out, nil
}
