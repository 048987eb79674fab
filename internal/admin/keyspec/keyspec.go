package keyspec

import (
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// Table has the commands of a server by their names in lower case. A subcommand has a name such as "xgroup|create".
type Table map[string]*Command

// Command is an entry of the reply of COMMAND.
type Command struct {
	Write, Blocking bool
	// FirstKey is the position of the first key, or 0 if it has no fixed one. A container has that of its subcommands.
	FirstKey int
	// SeveralKeys says that the command, or one of its subcommands, may have more than one key.
	SeveralKeys bool
	// Subcommands says that it is a container.
	Subcommands bool

	specs []spec // nil: they are not conclusive
}

// Key is an argument of a command.
type Key struct {
	Name    string
	Written bool
}

// spec is a key specification.
type spec struct {
	written bool

	keyword string // "": the search begins at index
	index   int

	counted               bool // an argument has the number of keys
	countAt, firstKey     int
	lastKey, step, factor int
}

// Parse reads a RESP2 reply of COMMAND. It skips entries that it does not understand.
func Parse(reply resp.Value) Table {
	t := Table{}
	for _, entry := range reply.Elems {
		t.add(entry)
	}
	return t
}

func (t Table) add(entry resp.Value) *Command {
	const nameAt, flagsAt, firstKeyAt, lastKeyAt, specsAt, subcommandsAt = 0, 2, 3, 4, 8, 9
	if len(entry.Elems) <= lastKeyAt {
		return new(Command)
	}
	flags := client.ElementTexts(entry.Elems[flagsAt])
	first, last := number(entry.Elems[firstKeyAt]), number(entry.Elems[lastKeyAt])
	movable := slices.Contains(flags, "movablekeys")
	c := &Command{
		Write: slices.Contains(flags, "write"), Blocking: slices.Contains(flags, "blocking"),
		FirstKey: max(first, 0), SeveralKeys: movable || last != first,
	}
	t[strings.ToLower(entry.Elems[nameAt].Str)] = c
	if len(entry.Elems) <= subcommandsAt {
		return c
	}
	c.specs = parseSpecs(entry.Elems[specsAt], movable)
	for _, inner := range entry.Elems[subcommandsAt].Elems {
		sub := t.add(inner)
		c.Subcommands = true
		c.FirstKey, c.SeveralKeys = max(c.FirstKey, sub.FirstKey), c.SeveralKeys || sub.SeveralKeys
	}
	return c
}

func number(v resp.Value) int {
	n, _ := strconv.ParseInt(v.Str, 10, 32) // 0 if it is missing
	return int(n)
}

func parseSpecs(list resp.Value, movable bool) (specs []spec) {
	for _, v := range list.Elems {
		flags := client.ElementTexts(client.Field(v, "flags"))
		if slices.Contains(flags, "not_key") {
			continue
		}
		begin, find := client.Field(v, "begin_search"), client.Field(v, "find_keys")
		from, keys := client.Field(begin, "spec"), client.Field(find, "spec")
		s := spec{
			written: !slices.Contains(flags, "RO") || slices.Contains(flags, "variable_flags"),
			keyword: client.FieldOf(from, "keyword"), index: number(client.Field(from, "index")) + number(client.Field(from, "startfrom")),
			counted: client.FieldOf(find, "type") == "keynum", countAt: number(client.Field(keys, "keynumidx")), firstKey: number(client.Field(keys, "firstkey")),
			lastKey: number(client.Field(keys, "lastkey")), step: number(client.Field(keys, "keystep")), factor: number(client.Field(keys, "limit")),
		}
		if slices.Contains(flags, "incomplete") || s.index < 1 || s.step < 1 || s.countAt < 0 || s.firstKey < 0 {
			return nil
		}
		specs = append(specs, s)
	}
	// A module may report the keys only through a function.
	if movable && !slices.ContainsFunc(specs, func(s spec) bool { return s.counted || s.keyword != "" }) {
		return nil
	}
	return specs
}

// Find returns the command or subcommand with which args begin, or nil.
func (t Table) Find(args []string) *Command {
	name := strings.ToLower(args[0])
	if len(args) > 1 {
		if sub := t[name+"|"+strings.ToLower(args[1])]; sub != nil {
			return sub
		}
	}
	return t[name]
}

// Keys returns the keys among args, which begin with the command's name. c may be nil. ok is false if only the server
// can tell.
func (c *Command) Keys(args []string) (keys []Key, ok bool) {
	if c == nil || c.specs == nil {
		return nil, false
	}
	for _, s := range c.specs {
		first, last, ok := s.positions(args)
		if !ok {
			return nil, false
		}
		for i := first; i <= last; i += s.step {
			keys = append(keys, Key{args[i], s.written})
		}
	}
	return keys, true
}

// positions returns a range within args, which may be empty.
func (s *spec) positions(args []string) (first, last int, ok bool) {
	first = s.index
	if s.keyword != "" {
		at := slices.IndexFunc(args[min(first, len(args)):], func(arg string) bool { return strings.EqualFold(arg, s.keyword) })
		if at < 0 {
			return 0, -1, true
		}
		first += at + 1
		if slices.ContainsFunc(args[first:], func(arg string) bool { return strings.EqualFold(arg, s.keyword) }) {
			return 0, 0, false // The command may use either.
		}
	}
	switch {
	case s.counted:
		if first+s.countAt >= len(args) {
			return 0, 0, false
		}
		count, err := strconv.Atoi(args[first+s.countAt])
		if err != nil || count < 0 || count > len(args) {
			return 0, 0, false
		}
		first += s.firstKey
		last = first + (count-1)*s.step
	case s.lastKey >= 0:
		last = first + s.lastKey
	case s.factor > 1:
		last = first + (len(args)-first)/s.factor + s.lastKey
	default:
		last = len(args) + s.lastKey
	}
	return first, last, last < len(args)
}

// FromReply reads a reply of COMMAND GETKEYSANDFLAGS.
func FromReply(reply resp.Value) (keys []Key) {
	for _, v := range reply.Elems {
		if len(v.Elems) == 2 {
			keys = append(keys, Key{v.Elems[0].Str, !slices.Contains(client.ElementTexts(v.Elems[1]), "RO")})
		}
	}
	return keys
}
