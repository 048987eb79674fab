package script

import (
	"slices"
	"strings"

	"clusternode/resp"
)

// Flags are the properties that a script or function declares.
type Flags uint8

// The flags have the meaning of those with the same names in Redis.
const (
	NoWrites Flags = 1 << iota
	AllowOOM
	AllowStale
	NoCluster
	AllowCrossSlotKeys
	// Declared is set for functions and for scripts with a shebang.
	Declared
)

// flagNames is in the order of the bits.
var flagNames = []string{"no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"}

// Names lists the flags as FUNCTION LIST does. Declared has no name.
func (f Flags) Names() []string {
	var names []string
	for i, name := range flagNames {
		if f&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

// add sets the named flag and reports whether there is such a flag.
func (f *Flags) add(name string) bool {
	i := slices.Index(flagNames, name)
	if i >= 0 {
		*f |= 1 << i
	}
	return i >= 0
}

// splitShebang splits the first line into words, or none if its quotes are
// unbalanced. source starts with the newline, which preserves line numbers.
func splitShebang(body string) (words []string, source string, ok bool) {
	end := strings.IndexByte(untilNUL(body), '\n')
	if end < 0 {
		return nil, "", false
	}
	if parts, ok := resp.SplitWords([]byte(body[:end]), nil); ok {
		for _, part := range parts {
			words = append(words, string(part))
		}
	}
	return words, body[end:], true
}

// parseScriptHeader reads the optional "#!lua flags=..." line of a script.
func parseScriptHeader(body string) (flags Flags, source string, err error) {
	if !strings.HasPrefix(body, "#!") {
		return 0, body, nil
	}
	words, source, ok := splitShebang(body)
	switch {
	case !ok:
		return 0, "", replyError("ERR Invalid script shebang")
	case len(words) == 0:
		return 0, "", replyError("ERR Invalid engine in script shebang")
	case words[0] != "#!lua":
		return 0, "", replyError("ERR Unexpected engine in script shebang: " + words[0])
	}
	for _, word := range words[1:] {
		list, ok := strings.CutPrefix(word, "flags=")
		if !ok {
			return 0, "", replyError("ERR Unknown lua shebang option: " + word)
		}
		for name := range strings.SplitSeq(list, ",") {
			if list != "" && !flags.add(name) {
				return 0, "", replyError("ERR Unexpected flag in script shebang: " + name)
			}
		}
	}
	return flags | Declared, source, nil
}

// untilNUL truncates s where Redis would, when it treats s as a C string.
func untilNUL(s string) string {
	s, _, _ = strings.Cut(s, "\x00")
	return s
}
