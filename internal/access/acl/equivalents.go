package acl

import (
	"slices"
	"strings"

	"clusternode/internal/command/core"
)

// equivalents maps commands that Redis 7.2 lacks to those of its commands that can do the same. Rules that were written
// for Redis 7.2 cannot name the former, and a category must not give back what they deny.
var equivalents = map[string][]string{
	"cluster|flushslot": {"flushall", "flushdb"},
	"trimslots":         {"flushall", "flushdb"},
	"commandlog|get":    {"slowlog|get"},
	"commandlog|len":    {"slowlog|len"},
	"commandlog|reset":  {"slowlog|reset"},
}

// denyEquivalents denies each such command if rules deny all of its originals by name, and none allows it by name. The
// result depends only on commandRules, so it is the same when those are read back.
func (s *Selector) denyEquivalents() {
	for name, originals := range equivalents {
		spec := s.catalog.byName[name]
		if spec == nil {
			continue
		}
		rule := s.decidingRule(spec)
		// A rule for the parent names the command only if that is new too.
		named := slices.Contains(s.commandRules, "+"+name) || rule == "+commandlog"
		bypasses := !slices.ContainsFunc(originals, func(original string) bool { return !s.deniesByName(original) })
		s.allowed[spec.ID()] = rule[0] == '+' && (named || !bypasses)
	}
}

func (s *Selector) deniesByName(name string) bool {
	spec := s.catalog.byName[name]
	if spec == nil {
		return false
	}
	rule := s.decidingRule(spec)
	return rule[0] == '-' && rule[1] != '@'
}

// decidingRule returns the last rule that covers a command.
func (s *Selector) decidingRule(spec *core.Spec) string {
	covers := func(spec *core.Spec, name string) bool {
		if category, ok := strings.CutPrefix(name, "@"); ok {
			return slices.Contains(spec.AllCategories().Names(), category)
		}
		return name == spec.FullName()
	}
	for _, rule := range slices.Backward(s.commandRules) {
		if covers(spec, rule[1:]) || spec.Parent() != nil && covers(spec.Parent(), rule[1:]) {
			return rule
		}
	}
	if s.fromAll {
		return "+@all"
	}
	return "-@all"
}
