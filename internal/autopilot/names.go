package autopilot

import (
	"slices"
	"strconv"
	"strings"
)

var (
	balanceNames = []string{BySlots: "slots", ByMemory: "memory", ByLoad: "load"}
	kindNames    = []string{
		None: "none", Replicate: "replicate", Release: "release", Failover: "failover", Assign: "assign", Migrate: "migrate",
		Forget: "forget", Revive: "revive",
	}
)

// ParseBalance reads a value of cluster-balance, in any case.
func ParseBalance(name string) (Balance, bool) {
	at := slices.Index(balanceNames, strings.ToLower(name))
	return Balance(max(at, 0)), at >= 0
}

// String is the value as cluster-balance spells it.
func (b Balance) String() string { return nameOf(balanceNames, int(b)) }

// String is the name that CLUSTER AUTOPILOT shows.
func (k Kind) String() string { return nameOf(kindNames, int(k)) }

// nameOf returns the number for a value of a newer release.
func nameOf(names []string, value int) string {
	if value < len(names) {
		return names[value]
	}
	return strconv.Itoa(value)
}
