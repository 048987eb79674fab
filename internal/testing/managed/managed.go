package managed

import (
	"slices"
	"strings"
)

// Service describes the restrictions of one managed service.
type Service struct {
	Name string // usable as the name of a subtest or of an ACL user

	// Denied has the ACL names of the withheld commands, such as "psync" or "client|pause". Allowed has the exceptions:
	// subcommands of a denied command that the service offers.
	Denied  []string
	Allowed []string

	Standalone    bool // the service can appear as a standalone server
	Cluster       bool // the service can appear as a Redis Cluster
	OneDatabase   bool // only database 0 exists
	Notifications bool // keyspace notifications can be enabled, if only in the service's console
}

// Rules returns the arguments that follow "ACL SETUSER name on >password" to imitate the service on Redis 7.2.
func (s Service) Rules() []string {
	rules := []string{"~*", "&*", "+@all"}
	for _, name := range s.Denied {
		rules = append(rules, "-"+name)
	}
	for _, name := range s.Allowed {
		rules = append(rules, "+"+name)
	}
	return rules
}

// Denies reports whether the service withholds a command, given by its ACL name in lower case.
func (s Service) Denies(name string) bool {
	if slices.Contains(s.Allowed, name) {
		return false
	}
	container, _, _ := strings.Cut(name, "|")
	return slices.Contains(s.Denied, name) || slices.Contains(s.Denied, container)
}

// Named returns the service with that name, and panics if there is none.
func Named(name string) Service {
	for _, s := range Services() {
		if s.Name == name {
			return s
		}
	}
	panic("managed: no service is named " + name)
}

// names splits lists of ACL names at spaces and joins them.
func names(lists ...string) []string { return strings.Fields(strings.Join(lists, " ")) }

// sub returns the ACL names of a command's subcommands, separated by spaces.
func sub(command, subcommands string) string {
	return command + "|" + strings.Join(strings.Fields(subcommands), " "+command+"|")
}
