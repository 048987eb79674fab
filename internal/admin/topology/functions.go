package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// Unless they are shared, function libraries are replicated only within a shard, so each primary needs its own copy.

// LibrarySet maps the names of function libraries to their code.
type LibrarySet map[string]string

// Libraries returns the node's function libraries. A server without FUNCTION has none.
func (n *Node) Libraries() (LibrarySet, error) {
	list, err := n.Conn.Do("FUNCTION", "LIST", "WITHCODE")
	if err != nil && !strings.HasPrefix(client.ErrorReply(err), "ERR unknown command") {
		return nil, err
	}
	return librariesIn(list), nil
}

func librariesIn(list resp.Value) LibrarySet {
	set := LibrarySet{}
	for _, library := range list.Elems {
		fields := client.FieldTexts(library)
		set[fields["library_name"]] = fields["library_code"]
	}
	return set
}

// LibrariesIfAny is Libraries for a node that may withhold FUNCTION. It fails only if INFO counts libraries.
func (n *Node) LibrariesIfAny() (LibrarySet, error) {
	list, err := n.Conn.Do("FUNCTION", "LIST", "WITHCODE")
	if reply := client.ErrorReply(err); reply == "" || client.IsTransientReply(reply) || client.IsTemporaryReply(reply) {
		return librariesIn(list), err
	}
	info, infoErr := n.Conn.Text("INFO", "memory")
	if infoErr != nil || client.InfoNumber(info, "number_of_libraries") == 0 {
		return LibrarySet{}, infoErr
	}
	return nil, fmt.Errorf("%s has function libraries, but FUNCTION LIST is denied, renamed or disabled: allow it, or leave them out with --no-functions", n.Addr)
}

// Libraries returns the function libraries of each primary that lists them, and the errors of the others.
func (v *View) Libraries() (map[*Node]LibrarySet, error) { return v.librariesOf(v.Primaries()) }

// LibrariesIfAny is Libraries for nodes that may withhold FUNCTION.
func (v *View) LibrariesIfAny() (map[*Node]LibrarySet, error) {
	return v.listLibraries(v.Primaries(), (*Node).LibrariesIfAny)
}

func (v *View) librariesOf(primaries []*Node) (map[*Node]LibrarySet, error) {
	return v.listLibraries(primaries, (*Node).Libraries)
}

func (v *View) listLibraries(primaries []*Node, list func(*Node) (LibrarySet, error)) (map[*Node]LibrarySet, error) {
	var mu sync.Mutex
	sets := map[*Node]LibrarySet{}
	err := v.Each(primaries, func(n *Node) error {
		set, err := list(n)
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
func (s *Access) libraryProblems(v *View) []Problem {
	// A primary that cannot commit holds the reply, and then closes the connection.
	committing := slices.DeleteFunc(v.Primaries(), func(n *Node) bool { return n.waitsFor != "" })
	if len(committing) < len(v.Primaries()) {
		s.notef("The function libraries of some primaries were not compared: their synchronous replication is waiting.")
	}
	var err error
	sets := atOneSharedVersion(v, func() (sets map[*Node]LibrarySet) {
		sets, err = v.librariesOf(committing)
		return sets
	})
	if strings.HasPrefix(client.ErrorReply(err), "NOPERM") {
		s.notef("The function libraries of some primaries were not compared: this user may not run FUNCTION LIST.")
	} else if err != nil {
		s.notef("The function libraries of some primaries were not compared: %v", err)
	}
	maps.DeleteFunc(sets, func(n *Node, _ LibrarySet) bool { return n.idle() })
	all := LibrarySet{}
	for _, set := range sets {
		maps.Copy(all, set)
	}
	listed := v.Filter(func(n *Node) bool { return sets[n] != nil })
	advice := "run FUNCTION LOAD REPLACE or FUNCTION DELETE on every primary"
	if v.Shared().Libraries > 0 {
		advice = "libraries are shared, so run CLUSTER SHARED STATUS on these primaries to see which one cannot apply it"
	}
	var found []Problem
	for _, name := range slices.Sorted(maps.Keys(all)) {
		groups := DescribeVersions(listed, func(n *Node) (string, bool) {
			code, ok := sets[n][name]
			return code, ok
		})
		if len(groups) > 1 {
			found = append(found, Problem{KindFunctions, fmt.Sprintf(
				"function library %q differs between primaries: %s; %s", name, strings.Join(groups, ", "), advice)})
		}
	}
	return found
}

// DescribeVersions groups nodes by their version of a library or user and describes each group.
func DescribeVersions(nodes []*Node, versionOn func(*Node) (version string, exists bool)) (groups []string) {
	var versions, missing []string
	holders := map[string][]string{}
	for _, n := range nodes {
		code, ok := versionOn(n)
		if !ok {
			missing = append(missing, n.Addr)
			continue
		}
		if holders[code] == nil {
			versions = append(versions, code)
		}
		holders[code] = append(holders[code], n.Addr)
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

// CopyFunctions gives a new primary the libraries of the primary that has the most. Shared libraries reach it when
// it joins.
func (s *Access) CopyFunctions(v *View, to *Node) error {
	if v.Shared().Libraries > 0 {
		return nil
	}
	sets, err := v.Libraries()
	if err != nil {
		s.notef("Function libraries cannot be copied from some primaries: %v", err)
	}
	var from *Node
	for _, n := range v.Primaries() {
		if len(sets[n]) > len(sets[from]) {
			from = n
		}
	}
	if from == nil {
		return nil
	}
	// Unlike a FUNCTION DUMP payload, source code does not depend on the RDB version.
	for _, name := range slices.Sorted(maps.Keys(sets[from])) {
		if _, err := to.Conn.Do("FUNCTION", "LOAD", "REPLACE", sets[from][name]); err != nil {
			return fmt.Errorf("the node was not added, because function library %q of %s could not be copied: %w", name, from.Addr, err)
		}
	}
	return nil
}
