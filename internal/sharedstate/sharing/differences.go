package sharing

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/cluster"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/sharedstate"
)

// Kinds of entries that only inventories have. They are part of the bus protocol.
const (
	fileUser    sharedstate.Kind = 64 + iota // a local user from a file, as in ACL LIST
	masterUser                               // the name in masteruser
	notLoaded                                // the node does not know its libraries yet
	tenantFacts                              // a nodeFacts; releases without tenants send none
)

const (
	maxListed     = 10  // names in a message
	maxNodes      = 3   // nodes, and groups of nodes, for each name
	maxNameLength = 100 // bytes
)

// quote makes a name fit for an error reply or the log.
func quote(name string) string {
	if len(name) > maxNameLength {
		name = name[:maxNameLength] + "..."
	}
	return "'" + safetext.Line(name) + "'"
}

// listOf joins at most limit items, and counts the rest.
func listOf(items []string, limit int, separator string) string {
	if len(items) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], separator), len(items)-limit)
	}
	return strings.Join(items, separator)
}

func quoteAll(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = quote(name)
	}
	return listOf(quoted, maxListed, ", ")
}

// namesIn returns the sorted names of a kind that any of the nodes has.
func namesIn(nodes []cluster.Inventory, kind sharedstate.Kind) []string {
	names := map[string]bool{}
	for _, n := range nodes {
		for name := range n.State.All(kind) {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// agreed returns the value that the nodes have for an entry, or else describes how they differ, without the values.
// lacks says what it means that a node has no such entry, such as "is missing", or returns "" if that is acceptable.
func agreed(nodes []cluster.Inventory, kind sharedstate.Kind, name string, lacks func(cluster.Inventory) string) (value, difference string) {
	var values, facts []string
	having, lacking := map[string][]string{}, map[string][]string{}
	for _, n := range nodes {
		if v, ok := n.State.Get(kind, name); ok {
			if having[v] = append(having[v], n.Name); len(having[v]) == 1 {
				values = append(values, v)
			}
		} else if why := lacks(n); why != "" {
			lacking[why] = append(lacking[why], n.Name)
		}
	}
	if len(values) == 1 && len(lacking) == 0 {
		return values[0], ""
	}
	for _, why := range slices.Sorted(maps.Keys(lacking)) {
		facts = append(facts, why+" on "+listOf(lacking[why], maxNodes, ", "))
	}
	if len(values) == 1 {
		facts = append(facts, "exists on "+listOf(having[values[0]], maxNodes, ", "))
	} else if len(values) > 1 {
		var groups []string
		for _, v := range values {
			groups = append(groups, "["+listOf(having[v], maxNodes, ", ")+"]")
		}
		facts = append(facts, "differs between "+listOf(groups, maxNodes, " and "))
	}
	return "", quote(name) + " " + strings.Join(facts, ", and ")
}

// deleteAll returns the changes that delete all entries of the kinds.
func deleteAll(s *sharedstate.State, kinds ...sharedstate.Kind) (changes []sharedstate.Change) {
	for _, kind := range kinds {
		for name := range s.All(kind) {
			changes = append(changes, sharedstate.Change{Kind: kind, Name: name, Delete: true})
		}
	}
	return changes
}

func has(s *sharedstate.State, kind sharedstate.Kind, name string) bool {
	_, ok := s.Get(kind, name)
	return ok
}
