package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
)

// Function libraries are replicated only within a shard, so each primary needs its own copy.

// librarySet maps the names of function libraries to their code.
type librarySet map[string]string

// libraries returns the node's function libraries. A server without FUNCTION has none.
func (n *node) libraries() (librarySet, error) {
	list, err := n.conn.Do("FUNCTION", "LIST", "WITHCODE")
	if err != nil && !strings.HasPrefix(client.ErrorReply(err), "ERR unknown command") {
		return nil, err
	}
	set := librarySet{}
	for _, library := range list.Elems {
		fields := map[string]string{}
		for i := 1; i < len(library.Elems); i += 2 {
			fields[library.Elems[i-1].Str] = library.Elems[i].Str
		}
		set[fields["library_name"]] = fields["library_code"]
	}
	return set, nil
}

// libraries returns the function libraries of each primary that lists them, and the errors of the others.
func (v *view) libraries() (map[*node]librarySet, error) {
	var mu sync.Mutex
	sets := map[*node]librarySet{}
	err := v.each(v.primaries(), func(n *node) error {
		set, err := n.libraries()
		if err == nil {
			mu.Lock()
			defer mu.Unlock()
			sets[n] = set
		}
		return err
	})
	return sets, err
}

// libraryProblems reports each library that is not the same on all primaries.
func (s *access) libraryProblems(v *view) []problem {
	sets, err := v.libraries()
	if strings.HasPrefix(client.ErrorReply(err), "NOPERM") {
		s.notef("The function libraries of some primaries were not compared: this user may not run FUNCTION LIST.")
	} else if err != nil {
		s.notef("The function libraries of some primaries were not compared: %v", err)
	}
	all := librarySet{}
	for _, set := range sets {
		maps.Copy(all, set)
	}
	listed := v.filter(func(n *node) bool { return sets[n] != nil })
	var found []problem
	for _, name := range slices.Sorted(maps.Keys(all)) {
		groups := describeVersions(listed, func(n *node) (string, bool) {
			code, ok := sets[n][name]
			return code, ok
		})
		if len(groups) > 1 {
			found = append(found, problem{kindFunctions, fmt.Sprintf(
				"function library %q differs between primaries: %s; run FUNCTION LOAD REPLACE or FUNCTION DELETE on every primary",
				name, strings.Join(groups, ", "))})
		}
	}
	return found
}

// describeVersions groups nodes by their version of a library or user and describes each group.
func describeVersions(nodes []*node, versionOn func(*node) (version string, exists bool)) (groups []string) {
	var versions, missing []string
	holders := map[string][]string{}
	for _, n := range nodes {
		code, ok := versionOn(n)
		if !ok {
			missing = append(missing, n.addr)
			continue
		}
		if holders[code] == nil {
			versions = append(versions, code)
		}
		holders[code] = append(holders[code], n.addr)
	}
	for i, code := range versions {
		label := "another version on "
		if i == 0 {
			label = "one version on "
		}
		groups = append(groups, label+strings.Join(holders[code], " "))
	}
	if len(missing) > 0 {
		groups = append(groups, "missing on "+strings.Join(missing, " "))
	}
	return groups
}

// copyFunctions gives a new primary the libraries of the primary that has the most.
func (s *access) copyFunctions(v *view, to *node) error {
	sets, err := v.libraries()
	if err != nil {
		s.notef("Function libraries cannot be copied from some primaries: %v", err)
	}
	var from *node
	for _, n := range v.primaries() {
		if len(sets[n]) > len(sets[from]) {
			from = n
		}
	}
	if from == nil {
		return nil
	}
	// Unlike a FUNCTION DUMP payload, source code does not depend on the RDB version.
	for _, name := range slices.Sorted(maps.Keys(sets[from])) {
		if _, err := to.conn.Do("FUNCTION", "LOAD", "REPLACE", sets[from][name]); err != nil {
			return fmt.Errorf("the node was not added, because function library %q of %s could not be copied: %w", name, from.addr, err)
		}
	}
	return nil
}
