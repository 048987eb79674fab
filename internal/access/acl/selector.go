package acl

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/command/core"
)

// Selector is a set of commands, keys and channels that may be used together.
type Selector struct {
	allowed      []bool           // by command ID
	firstArgs    map[int][]string // by command ID: lower-case first arguments that allow a denied command
	fromAll      bool             // commandRules start from +@all, not from -@all
	commandRules []string

	allKeys, allChannels bool
	keys, channels       []pattern

	catalog         *Catalog
	limitsDatabases bool
	databases       []int // sorted, and never changed in place
	ofTenant        bool  // numbers mean the tenant's own databases, and need no check
}

func newSelector(o Options) *Selector {
	return &Selector{catalog: o.Catalog, allowed: make([]bool, len(o.Catalog.specs)), firstArgs: map[int][]string{}, allChannels: o.AllChannels}
}

func (s *Selector) clone() *Selector {
	c := *s
	c.allowed, c.firstArgs, c.commandRules = slices.Clone(s.allowed), maps.Clone(s.firstArgs), slices.Clone(s.commandRules)
	c.keys, c.channels = slices.Clone(s.keys), slices.Clone(s.channels)
	return &c
}

// apply changes a selector that is not published yet. It returns "" on success.
func (s *Selector) apply(c *Catalog, rule string) Error {
	switch lower(rule) {
	case "allkeys", "~*":
		s.allKeys, s.keys = true, nil
	case "resetkeys":
		s.allKeys, s.keys = false, nil
	case "allchannels", "&*":
		s.allChannels, s.channels = true, nil
	case "resetchannels":
		s.allChannels, s.channels = false, nil
	case "allcommands", "+@all":
		s.resetCommands(true)
	case "nocommands", "-@all":
		s.resetCommands(false)
	case "alldbs":
		s.limitsDatabases, s.databases = false, nil
	case "resetdbs":
		s.limitsDatabases, s.databases = true, nil
	case "":
		return errSyntax
	default:
		if list, ok := strings.CutPrefix(lower(rule), "db="); ok {
			return s.setDatabases(list)
		}
		switch rule[0] {
		case '~', '%':
			return s.addKeyPattern(rule)
		case '&':
			return s.addChannelPattern(rule[1:])
		case '+', '-':
			return s.applyCommandRule(c, lower(rule))
		}
		return errSyntax
	}
	return ""
}

func (s *Selector) addKeyPattern(rule string) Error {
	if s.allKeys {
		return errAfterAllKeys
	}
	kind, text, found := strings.Cut(rule, "~")
	var a access
	switch lower(kind) {
	case "%r":
		a = read
	case "%w":
		a = write
	case "", "%rw", "%wr":
		a = read | write
	}
	if a == 0 || !found || hasSpace(text) {
		return errSyntax
	}
	if i := indexOf(s.keys, text); i >= 0 {
		s.keys[i].access |= a
	} else {
		s.keys = append(s.keys, newPattern(text, a))
	}
	return ""
}

func (s *Selector) addChannelPattern(text string) Error {
	switch {
	case s.allChannels:
		return errAfterAllChannels
	case hasSpace(text):
		return errSyntax
	case indexOf(s.channels, text) < 0:
		s.channels = append(s.channels, newPattern(text, 0))
	}
	return ""
}

func indexOf(list []pattern, text string) int {
	return slices.IndexFunc(list, func(p pattern) bool { return p.text == text })
}

func (s *Selector) resetCommands(allow bool) {
	for id := range s.allowed {
		s.allowed[id] = allow
	}
	clear(s.firstArgs)
	s.fromAll, s.commandRules = allow, nil
}

// applyCommandRule applies a lower-case rule that starts with '+' or '-'.
func (s *Selector) applyCommandRule(c *Catalog, rule string) Error {
	allow, name := rule[0] == '+', rule[1:]
	if category, ok := strings.CutPrefix(name, "@"); ok {
		members, ok := c.Category(category)
		if !ok && !isForeign(name) {
			return errUnknownName
		}
		for _, spec := range members {
			s.setCommand(spec, allow)
		}
	} else if spec := c.byName[name]; spec != nil {
		s.setCommand(spec, allow)
		name = spec.FullName() // Redis cannot load a rule that names an alias
		rule = rule[:1] + name
	} else if isForeign(name) { // only the rule is kept
	} else if !allow {
		return errUnknownName
	} else if problem := s.allowFirstArg(c, name); problem != "" {
		return problem
	}
	// Earlier rules for the same name, or for its subcommands, have no effect any more.
	s.commandRules = append(slices.DeleteFunc(s.commandRules, func(old string) bool {
		rest, ok := strings.CutPrefix(old[1:], name)
		return ok && (rest == "" || rest[0] == '|')
	}), rule)
	s.denyEquivalents()
	return ""
}

func (s *Selector) setCommand(spec *core.Spec, allow bool) {
	s.allowed[spec.ID()] = allow
	delete(s.firstArgs, spec.ID())
	for _, sub := range subcommands(spec) {
		s.allowed[sub.ID()] = allow
	}
}

// allowFirstArg applies a rule such as +select|0.
func (s *Selector) allowFirstArg(c *Catalog, name string) Error {
	bar := strings.LastIndexByte(name, '|')
	if bar < 0 {
		return errUnknownName
	}
	spec, arg := c.byName[name[:bar]], name[bar+1:]
	switch {
	case spec == nil:
		return errUnknownName
	case spec.Parent() != nil:
		return errNestedArg
	case arg == "":
		return errSyntax
	case len(subcommands(spec)) > 0:
		return errUnknownName
	case hasSpace(arg):
		return errSyntax
	}
	if args := s.firstArgs[spec.ID()]; !slices.Contains(args, arg) {
		s.firstArgs[spec.ID()] = append(slices.Clip(args), arg) // clones share the list
	}
	return ""
}

// Commands returns the command rules, as ACL GETUSER shows them.
func (s *Selector) Commands() string {
	base := "-@all"
	if s.fromAll {
		base = "+@all"
	}
	return strings.Join(append([]string{base}, s.commandRules...), " ")
}

// Keys returns the key patterns, as ACL GETUSER shows them.
func (s *Selector) Keys() string {
	if s.allKeys {
		return "~*"
	}
	words := make([]string, len(s.keys))
	for i, p := range s.keys {
		switch {
		case p.access == read:
			words[i] = "%R~" + p.text
		case p.access == write:
			words[i] = "%W~" + p.text
		case p.text == "*" && len(s.keys) > 1: // no pattern may follow ~* when this is read back
			words[i] = "%RW~*"
		default:
			words[i] = "~" + p.text
		}
	}
	return strings.Join(words, " ")
}

// Channels returns the channel patterns, as ACL GETUSER shows them.
func (s *Selector) Channels() string {
	if s.allChannels {
		return "&*"
	}
	words := make([]string, len(s.channels))
	for i, p := range s.channels {
		words[i] = "&" + p.text
	}
	return strings.Join(words, " ")
}

// String returns rules that make this selector, whatever acl-pubsub-default is.
func (s *Selector) String() string {
	words := []string{s.Keys(), "resetchannels", s.Channels(), "", s.Commands()}
	if s.limitsDatabases { // Redis cannot read alldbs
		words[3] = cmp.Or(s.Databases(), "resetdbs")
	}
	if s.allChannels {
		words[1] = ""
	}
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), " ")
}
