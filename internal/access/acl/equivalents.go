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

// denyEquivalents denies each such command if all of its originals are denied, unless a rule allows it by name. The
// result depends only on commandRules, so it is the same when those are read back.
func (s *Selector) denyEquivalents() {
	allows := func(name string) bool {
		spec := s.catalog.byName[name]
		return spec == nil || s.allowed[spec.ID()]
	}
	for name, originals := range equivalents {
		if spec := s.catalog.byName[name]; spec != nil {
			granted, named := s.grants(spec)
			s.allowed[spec.ID()] = named || granted && slices.ContainsFunc(originals, allows)
		}
	}
}

// grants reports whether the rules allow a command, and whether one that names it has not been revoked since.
func (s *Selector) grants(spec *core.Spec) (granted, named bool) {
	covers := func(spec *core.Spec, name string) bool {
		if category, ok := strings.CutPrefix(name, "@"); ok {
			return slices.Contains(spec.AllCategories().Names(), category)
		}
		return name == spec.FullName()
	}
	granted = s.fromAll
	for _, rule := range s.commandRules {
		name := rule[1:]
		if covers(spec, name) || spec.Parent() != nil && covers(spec.Parent(), name) {
			granted = rule[0] == '+'
			// A rule for the parent names the command only if that is new too.
			named = granted && (named || name == spec.FullName() || name == "commandlog")
		}
	}
	return granted, named
}
