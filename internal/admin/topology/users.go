package topology

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"clusternode/internal/admin/client"
)

// Every node needs its own copy of an ACL user that is not shared. Rules contain password hashes and are never printed.

// The parts of a user that are compared and reported by name.
const (
	partFlags     = "flags"
	partPasswords = "passwords"
	partKeys      = "key patterns"
	partChannels  = "channel patterns"
	partCommands  = "command rules"
	partSelectors = "selectors"
)

var userParts = []string{partFlags, partPasswords, partKeys, partChannels, partCommands, partSelectors}

// aclUser holds the rules of each part in a canonical order.
type aclUser map[string][]string

// userSet maps user names to their rules.
type userSet map[string]aclUser

// parseUser reads a line of ACL LIST.
func parseUser(line string) (name string, user aclUser, ok bool) {
	rest, ok := strings.CutPrefix(line, "user ")
	name, rest, _ = strings.Cut(rest, " ")
	// Patterns can contain parentheses but no spaces, so only a selector starts with this.
	sections := strings.Split(rest, " (")
	user = parseRules(sections[0])
	for _, selector := range sections[1:] {
		user[partSelectors] = append(user[partSelectors], parseRules(strings.TrimSuffix(selector, ")")).canonical())
	}
	slices.Sort(user[partSelectors])
	return name, user, ok && name != ""
}

// parseRules sorts rules into parts, and orders those whose order has no effect.
func parseRules(text string) aclUser {
	user := aclUser{}
	for rule := range strings.SplitSeq(text, " ") {
		part := partFlags
		switch {
		case rule == "", rule == "sanitize-payload", rule == "resetchannels", rule == "alldbs":
			continue // defaults that only some versions print
		case rule == "nopass", rule[0] == '#':
			part = partPasswords
		case rule[0] == '~', rule[0] == '%':
			part = partKeys
		case rule[0] == '&':
			part = partChannels
		case rule[0] == '+', rule[0] == '-':
			part = partCommands
		}
		user[part] = append(user[part], rule)
	}
	for part, rules := range user {
		for len(rules) > 0 {
			n := len(rules)
			if part == partCommands { // Only neighbours with the same sign can change places.
				if other := slices.IndexFunc(rules, func(r string) bool { return r[0] != rules[0][0] }); other > 0 {
					n = other
				}
			}
			slices.Sort(rules[:n])
			rules = rules[n:]
		}
	}
	return user
}

func (u aclUser) canonical() string {
	var rules []string
	for _, part := range userParts {
		rules = append(rules, u[part]...)
	}
	return strings.Join(rules, " ")
}

// open reports whether the user can connect without a password.
func (u aclUser) open() bool {
	return slices.Contains(u[partFlags], "on") && slices.Contains(u[partPasswords], "nopass")
}

func (n *Node) users() (userSet, error) {
	list, err := n.Conn.Do("ACL", "LIST")
	if err != nil {
		return nil, err
	}
	set := userSet{}
	for _, line := range list.Elems {
		if name, user, ok := parseUser(line.Str); ok {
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
			return user.canonical(), ok
		})
		if len(groups) < 2 {
			continue
		}
		parts := slices.DeleteFunc(slices.Clone(userParts), func(part string) bool {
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
