package sweep

import (
	_ "embed"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
)

//go:embed commands.txt
var catalogText string

// line is a workload of commands.txt.
type line struct {
	family   string
	setup    []string // the templates that create the family's data
	template string
	options
}

// options are what follows an @ in commands.txt.
type options struct {
	sizes    []int
	kinds    []kind
	elements int  // in all keys together
	once     bool // a key can take only one request
	nulls    bool // null replies are expected
}

// catalog is the parsed commands.txt.
type catalog struct {
	lines   []line
	excused []string // patterns of the commands that have a reason instead of a workload
}

// readCatalog panics on bad syntax, because the text is a constant.
func readCatalog() catalog {
	var c catalog
	var family line
	for text := range strings.Lines(catalogText) {
		text, optionText, _ := strings.Cut(strings.TrimSpace(text), " @ ")
		mark, rest, _ := strings.Cut(text, " ")
		switch mark {
		case "", "#":
		case "=":
			all := options{sizes: []int{1, 100, 10_000}, kinds: []kind{short, long, integer, float}, elements: 40_000}
			family = line{family: rest, options: all.with(optionText)}
		case ">":
			family.setup = append(family.setup, rest)
		case "-":
			patterns, reason, _ := strings.Cut(rest, ": ")
			if reason == "" {
				panic(fmt.Sprintf("commands.txt: %q has no reason", text))
			}
			c.excused = append(c.excused, strings.Fields(patterns)...)
		default:
			c.lines = append(c.lines, line{family.family, family.setup, text, family.with(optionText)})
		}
	}
	return c
}

func (o options) with(text string) options {
	for _, option := range strings.Fields(text) {
		switch name, value, _ := strings.Cut(option, "="); name {
		case "once":
			o.once = true
		case "nulls":
			o.nulls = true
		case "elements":
			o.elements = mustNumber(value)
		case "size":
			o.sizes = nil
			for size := range strings.SplitSeq(value, ",") {
				o.sizes = append(o.sizes, mustNumber(size))
			}
		case "values":
			o.kinds = nil
			for name := range strings.SplitSeq(value, ",") {
				o.kinds = append(o.kinds, kind(name))
			}
		default:
			panic(fmt.Sprintf("commands.txt: unknown option %q", option))
		}
	}
	return o
}

func mustNumber(text string) int {
	n, err := strconv.Atoi(text)
	if err != nil {
		panic(fmt.Sprintf("commands.txt: %v", err))
	}
	return n
}

// Uncovered returns the commands that have neither a workload nor a reason. They are named as in COMMAND LIST, such as
// "get" and "xinfo|stream". A command that has subcommands need not be listed itself.
func Uncovered(names []string) []string {
	c := readCatalog()
	covered := map[string]bool{}
	for _, l := range c.lines {
		for command := range strings.SplitSeq(l.template, ";") {
			for _, name := range namesOf(strings.Fields(command)) {
				covered[name] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return covered[name] || slices.ContainsFunc(c.excused, func(pattern string) bool {
			matches, _ := path.Match(pattern, name) // a malformed pattern excuses nothing
			return matches
		})
	})
}

// namesOf returns the name of a request's command, and the name that it has if the first argument is a subcommand.
func namesOf(words []string) []string {
	names := []string{strings.ToLower(words[0])}
	if len(words) > 1 {
		names = append(names, strings.ToLower(words[0]+"|"+words[1]))
	}
	return names
}
