package topology

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/command/errtext"
	"clusternode/resp"
	"clusternode/slots"
)

// KeysBySlot counts the keys of a node in each of some slots, over all databases.
func (n *Node) KeysBySlot(set *slots.Set) (map[slots.Slot]int, error) {
	var commands [][]string
	for _, s := range SlotWords(set) {
		commands = append(commands, []string{"CLUSTER", "COUNTKEYSINSLOT", s})
	}
	sizes, err := n.keysByDatabase()
	if err != nil {
		return nil, err
	}
	out := map[slots.Slot]int{}
	for _, db := range append([]int{0}, slices.Sorted(maps.Keys(sizes))...) {
		if t := slots.TenantOf(db); t.Pinned() { // There may be thousands of these.
			if set.Has(t.Slot()) {
				out[t.Slot()] += sizes[db]
			}
			continue
		}
		var replies []resp.Value
		err := n.InDatabase(db, func() (err error) {
			replies, err = n.Conn.All(commands...)
			return err
		})
		if db >= slots.FirstTenantDB && client.ErrorReply(err) == resp.ErrDBIndex { // Its tenant was removed.
			continue
		}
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

// Strays finds keys in slots that are not their node's.
func (v *View) Strays() ([]Problem, error) {
	var out []Problem
	for _, n := range v.Primaries() {
		counts, err := n.KeysBySlot(slots.Full())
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
			out = append(out, Problem{kindStrays, fmt.Sprintf("%s has %s in slots that it does not own: %s. %s",
				n.Addr, errtext.Count(keys, "key"), &where, v.fixAdvice())})
		}
	}
	return out, nil
}

// ExistingKeys returns those of the keys that the node has in the selected database.
func (n *Node) ExistingKeys(keys []string) (found []string, err error) {
	commands := make([][]string, len(keys))
	for i, key := range keys {
		commands[i] = []string{"EXISTS", key}
	}
	replies, err := n.Conn.All(commands...)
	if client.IsForbidden(client.ErrorReply(err)) {
		// The user may only be allowed to restore. RESTORE reports an existing key before it rejects the payload.
		for i, key := range keys {
			commands[i] = []string{"RESTORE", key, "0", ""}
		}
		replies, err = n.Conn.Exchange(client.Timeout, commands)
	}
	if err != nil {
		return nil, err
	}
	for i, v := range replies {
		switch {
		case v.Str == "1", strings.HasPrefix(v.Str, "BUSYKEY"):
			found = append(found, keys[i])
		case v.IsError() && !dumpconv.IsVersionRefused(v):
			return nil, n.Conn.Refused(v.Str)
		}
	}
	return found, nil
}
