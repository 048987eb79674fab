package source

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
)

// Changed is a set of fields of the schema, by position. It has only fields that are index.Amendable,
// unless it is Everything.
type Changed uint64

// Everything means that any value of a key may have changed.
const Everything Changed = math.MaxUint64

const maxChangedField = 62

// dependency says which fields a change of a hash field or of a JSON member affects.
type dependency struct {
	name   string // a hash field, or the memberPrefix of a JSON path
	fields Changed
}

func (s *Source) findDependencies() {
	add := func(path string, fields Changed) {
		if s.def.On == schema.JSON {
			path = string(memberPrefix([]byte(path)))
			s.dependencies = append(s.dependencies, dependency{path, fields})
			return
		}
		s.byHashField[path] |= fields
		s.longestField = max(s.longestField, len(path))
	}
	s.byHashField = map[string]Changed{}
	for i := range s.def.Fields {
		if field := &s.def.Fields[i]; index.Amendable(field) && i <= maxChangedField {
			add(field.Path, 1<<i)
		} else {
			add(field.Path, Everything)
		}
	}
	if s.def.LanguageField != "" {
		add(s.def.LanguageField, Everything)
	}
}

// ChangedBy returns the fields that a command may have changed in a key. name is in lower case.
func (s *Source) ChangedBy(name string, args [][]byte, key []byte) (fields Changed) {
	if len(args) < 3 || !bytes.Equal(args[1], key) {
		return Everything
	}
	switch name {
	case "hset", "hmset", "hsetnx", "hsetex", "hincrby", "hincrbyfloat", "hdel":
		for _, arg := range args[2:] { // a value that equals a field's name only costs time
			if len(arg) <= s.longestField {
				fields |= s.byHashField[string(arg)]
			}
		}
		return fields
	case "json.set", "json.merge", "json.del", "json.forget", "json.clear", "json.toggle", "json.numincrby", "json.nummultby",
		"json.arrappend", "json.arrinsert", "json.arrpop", "json.arrtrim":
		changed := memberPrefix(args[2])
		for _, d := range s.dependencies {
			if n := min(len(changed), len(d.name)); string(changed[:n]) == d.name[:n] {
				fields |= d.fields
			}
		}
		return fields
	}
	return Everything
}

// memberPrefix returns the leading member names of a JSON path, each followed by a dot. The path selects
// only values below them, and depends on no others.
func memberPrefix(path []byte) (prefix []byte) {
	rest, ok := bytes.CutPrefix(bytes.TrimPrefix(path, []byte("$")), []byte("."))
	if !ok || bytes.IndexByte(rest, '$') >= 0 { // a filter may refer to the root
		return nil
	}
	for {
		end := bytes.IndexFunc(rest, func(c rune) bool { return !isLetter(c) && (c < '0' || c > '9') })
		if end < 0 {
			end = len(rest)
		}
		complete := end == len(rest) || strings.IndexByte(".[", rest[end]) >= 0
		if end == 0 || !isLetter(rune(rest[0])) || !complete {
			return prefix
		}
		prefix = append(append(prefix, rest[:end]...), '.')
		if rest, ok = bytes.CutPrefix(rest[end:], []byte(".")); !ok {
			return prefix
		}
	}
}

func isLetter(c rune) bool { return c == '_' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' }

// OnlyChanged is Only for a Document that needs no values except those of some fields, which it returns.
// The set must not be Everything. Only undoes it.
func (r *Record) OnlyChanged(changed Changed) (fields []int) {
	s := r.source
	r.only = append(slices.Clip(s.filterInputs), s.score)
	for i := range min(len(s.fields), maxChangedField+1) {
		if changed&(1<<i) != 0 {
			fields, r.only = append(fields, i), append(r.only, s.fields[i])
		}
	}
	return fields
}
