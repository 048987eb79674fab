package series

import (
	"bytes"

	"clusternode/internal/datatype"
)

// linker implements datatype.Linker. A series links to its source and to the destinations of its rules.
type linker struct{}

func (linker) Append(names [][]byte, v datatype.Value) [][]byte {
	s := View(v)
	if source, ok := s.Source(); ok {
		names = append(names, source)
	}
	for i := range s.RuleCount() {
		dest, _ := s.Rule(i)
		names = append(names, dest)
	}
	return names
}

func (linker) Remove(b datatype.Body, name []byte) {
	e := Edit(b)
	if e.HasSource(name) {
		e.ClearSource()
	}
	if i := e.RuleFor(name); i >= 0 {
		e.RemoveRule(i)
	}
}

func (linker) Rename(b datatype.Body, from, to []byte) error {
	e := Edit(b)
	if i := e.RuleFor(from); i >= 0 {
		return e.RenameRule(i, to)
	}
	return e.SetSource(to)
}

// HasSource reports whether the series names a key as its source.
func (s Series) HasSource(name []byte) bool {
	source, ok := s.Source()
	return ok && bytes.Equal(source, name)
}

// RuleFor returns the index of the rule with a destination, or -1.
func (s Series) RuleFor(name []byte) int {
	for i := range s.RuleCount() {
		if dest, _ := s.Rule(i); bytes.Equal(dest, name) {
			return i
		}
	}
	return -1
}
