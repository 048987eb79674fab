package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/aclline"
)

// Every node needs its own copy of an ACL user that is not shared. Rules contain password hashes and are never printed.

// userSet maps user names to their rules.
type userSet map[string]aclline.User

func (n *Node) users() (userSet, error) {
	list, err := n.Conn.Do("ACL", "LIST")
	if err != nil {
		return nil, err
	}
	set := userSet{}
	for _, line := range list.Elems {
		if name, user, ok := aclline.Parse(line.Str); ok {
			set[name] = user
		}
	}
	if len(set) == 0 {
		return nil, fmt.Errorf("%s: the ACL LIST reply contains no users", n.Addr)
	}
	return set, nil
}

// listUsers returns the users of each node that lists them, and prints a note about the other nodes.
func (s *Access) listUsers(v *View) map[*Node]userSet {
	var mu sync.Mutex
	sets, skipped := map[*Node]userSet{}, map[string][]string{}
	_ = v.Each(v.Alive(), func(n *Node) error { // errors become notes
		set, err := n.users()
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			sets[n] = set
		} else {
			reason := whyNoUsers(err)
			skipped[reason] = append(skipped[reason], n.Addr)
		}
		return nil
	})
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		where := strings.Join(slices.Sorted(slices.Values(skipped[reason])), " ")
		if len(skipped[reason]) == len(v.Alive()) {
			where = "the nodes"
		}
		s.notef("The ACL users of %s were not compared: %s.", where, reason)
	}
	return sets
}

func whyNoUsers(err error) string {
	switch reply := client.ErrorReply(err); {
	case strings.HasPrefix(reply, "NOPERM"):
		return "this user may not run ACL LIST"
	case strings.HasPrefix(reply, "ERR unknown command"):
		return "the ACL command is not available"
	}
	return err.Error()
}

// userProblems reports each user that is not the same on all nodes that list their users.
func (v *View) userProblems(sets map[*Node]userSet) []Problem {
	all := userSet{}
	for _, set := range sets {
		maps.Copy(all, set)
	}
	listed := v.Filter(func(n *Node) bool { return sets[n] != nil })
	advice := "Users are not replicated: run ACL SETUSER, ACL DELUSER or ACL LOAD on every node."
	if v.Shared().Users > 0 {
		advice = "The default user, masteruser and users from files are not shared. Make such a user equal on every node, " +
			"or share one from a file with CLUSTER SHARED ADOPT."
	}
	var found []Problem
	for _, name := range slices.Sorted(maps.Keys(all)) {
		groups := DescribeVersions(listed, func(n *Node) (string, bool) {
			user, ok := sets[n][name]
			return user.Canonical(), ok
		})
		if len(groups) < 2 {
			continue
		}
		parts := slices.DeleteFunc(slices.Clone(aclline.Parts), func(part string) bool {
			return !slices.ContainsFunc(listed, func(n *Node) bool {
				user, ok := sets[n][name]
				return ok && !slices.Equal(user[part], all[name][part])
			})
		})
		what := ""
		if len(parts) > 0 {
			what = " in its " + strings.Join(parts, ", ")
		}
		found = append(found, Problem{KindUsers, fmt.Sprintf(
			"ACL user %q differs between nodes%s: %s. %s", name, what, strings.Join(groups, ", "), advice)})
	}
	return found
}
