package aclline

import (
	"slices"
	"strings"
)

// The parts of a user that are compared and reported by name.
const (
	partFlags     = "flags"
	partPasswords = "passwords"
	partKeys      = "key patterns"
	partChannels  = "channel patterns"
	partCommands  = "command rules"
	partSelectors = "selectors"
)

// Parts are the keys of a User.
var Parts = []string{partFlags, partPasswords, partKeys, partChannels, partCommands, partSelectors}

// User holds the rules of each part in a canonical order.
type User map[string][]string

// Parse reads a line of ACL LIST.
func Parse(line string) (name string, user User, ok bool) {
	rest, ok := strings.CutPrefix(line, "user ")
	name, rest, _ = strings.Cut(rest, " ")
	// Patterns can contain parentheses but no spaces, so only a selector starts with this.
	sections := strings.Split(rest, " (")
	user = parseRules(sections[0])
	for _, selector := range sections[1:] {
		user[partSelectors] = append(user[partSelectors], parseRules(strings.TrimSuffix(selector, ")")).Canonical())
	}
	slices.Sort(user[partSelectors])
	return name, user, ok && name != ""
}

// parseRules sorts rules into parts, and orders those whose order has no effect.
func parseRules(text string) User {
	user := User{}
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

// Canonical returns the rules as one text.
func (u User) Canonical() string {
	var rules []string
	for _, part := range Parts {
		rules = append(rules, u[part]...)
	}
	return strings.Join(rules, " ")
}

// Open reports whether the user can connect without a password.
func (u User) Open() bool {
	return slices.Contains(u[partFlags], "on") && slices.Contains(u[partPasswords], "nopass")
}
