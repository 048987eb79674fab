package acl

import (
	"slices"
	"strings"

	"clusternode/internal/command/core"
)

// AllowsPrefixes reports whether one selector allows both the command and every key that has one of the
// prefixes. A search index needs that, because its keys are not among the arguments.
func (c *Checker) AllowsPrefixes(u *User, x *core.Ctx, prefixes []string, use core.KeyFlags) bool {
	need := accessFor(use)
	for _, s := range u.selectors {
		denied := slices.ContainsFunc(prefixes, func(prefix string) bool { return !s.allowsPrefix(prefix, need) })
		if !denied && c.checkSelector(s, x.Spec, x.Args, x.C.DB).Reason == Allowed {
			return true
		}
	}
	return false
}

func (s *Selector) allowsPrefix(prefix string, need access) bool {
	return s.allKeys || slices.ContainsFunc(s.keys, func(p pattern) bool {
		return p.access&need == need && (p.text == "*" || endsWithWildcard(p.text) && p.matches([]byte(prefix)))
	})
}

// endsWithWildcard reports whether a pattern that matches a name also matches all that begin with it.
// The final '*' must be neither escaped nor part of a character class.
func endsWithWildcard(pattern string) bool {
	inClass := false
	for i := 0; i < len(pattern); i++ {
		switch rest := pattern[i:]; {
		case rest == "*":
			return !inClass
		case rest[0] == '\\':
			i++
		case inClass && strings.HasPrefix(rest, "-]"): // the bracket may be the end of a range
			return false
		case rest[0] == '[' || rest[0] == ']':
			inClass = rest[0] == '['
		}
	}
	return false
}
