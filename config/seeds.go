package config

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// seedsCodec keeps the entries of cluster-seeds in str, separated by spaces. They are written as one quoted string,
// which is the only form that release 0.3.0 reads.
type seedsCodec struct{ textCodec }

func (seedsCodec) kind() string { return "list of addresses" }

func (seedsCodec) parse(words []string, prev Value) (Value, error) {
	if len(words) == 0 {
		return Value{}, errWords
	}
	added := strings.FieldsFunc(strings.Join(words, " "), func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	if len(added) == 0 { // as save "" does, this discards the earlier lines
		return Value{}, nil
	}
	seeds := strings.Fields(prev.str)
	for _, seed := range added {
		if strings.HasPrefix(seed, "#") {
			return Value{}, wording("a comment must be on a line of its own")
		}
		if !slices.Contains(seeds, seed) {
			seeds = append(seeds, seed)
		}
	}
	return Value{str: strings.Join(seeds, " ")}, nil
}

// earlierSeeds returns the seeds that a line adds to. Only the lines of one source add up: seeds that override a common
// file may belong to another cluster.
func (l *loader) earlierSeeds(d *Directive, o origin) Value {
	prev, before := l.c.value(d), l.c.origins[d.index]
	if before.source == o.source {
		return prev
	}
	if prev.str != "" && o.inFile() {
		l.warnings = append(l.warnings, fmt.Sprintf("cluster-seeds in %q replaces the seeds in %q. To use both, list them in one file.", o.source, before.source))
	}
	return Value{}
}
