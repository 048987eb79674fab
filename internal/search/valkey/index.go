package valkey

import (
	"slices"
	"strconv"
	"strings"
)

// Index is a decoded definition.
type Index struct {
	DB   int
	Name string   // empty if even that cannot be decoded
	Args []string // of FT.CREATE, after the name
	Err  error    // why there are no Args
}

// definition collects the arguments of FT.CREATE.
type definition struct {
	options []string
	fields  []field
}

type field struct {
	path, name string
	words      []string // the type and its options
}

func (d *definition) add(words ...string) { d.options = append(d.options, words...) }

// addValue leaves out an option without a value.
func (d *definition) addValue(keyword, value string) {
	if value != "" {
		d.add(keyword, value)
	}
}

func (d *definition) hasText() bool {
	return slices.ContainsFunc(d.fields, func(f field) bool { return len(f.words) > 0 && f.words[0] == "TEXT" })
}

func (d *definition) arguments() []string {
	slices.SortStableFunc(d.fields, func(a, b field) int { return strings.Compare(a.name, b.name) })
	args := append(d.options, "SCHEMA")
	for _, f := range d.fields {
		args = append(args, f.path, "AS", f.name)
		args = append(args, f.words...)
	}
	return args
}

func counted(keyword string, list []string) []string {
	return append([]string{keyword, strconv.Itoa(len(list))}, list...)
}

func flagged(words []string, keyword string, on bool) []string {
	if on {
		return append(words, keyword)
	}
	return words
}

// formatScore uses the 32 bits that the module stores, so that 0.3 stays 0.3.
func formatScore(score float32) string { return strconv.FormatFloat(float64(score), 'g', -1, 32) }
