package source

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"clusternode/internal/datatype/json/jsonpath"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/schema"
	"clusternode/keyspace"
	"clusternode/object"
)

// Source says how the keys of an index are read. It is immutable.
type Source struct {
	def *schema.Definition

	fields                   []Selector // in the order of the schema
	score, language, payload Selector

	// hidden names the fields of the score and the language, unless they are attributes.
	hidden []string

	filter       *expr.Expr // nil accepts every key
	filterInputs []Selector

	needed []Selector // all of the above

	// These serve ChangedBy.
	byHashField  map[string]Changed
	longestField int
	dependencies []dependency // of a JSON index
}

// A Selector names a hash field or a JSON path. The zero Selector selects nothing.
type Selector struct {
	kind    selectorKind
	name    []byte
	numeric bool // it is a NUMERIC attribute
	// path is nil for a JSON path that goroutines cannot share, because its filters may cache patterns.
	path *jsonpath.Path
	// fallback, if not nil, is used if the path selects nothing.
	fallback *Selector
}

type selectorKind uint8

const (
	selectsNothing selectorKind = iota
	selectsKey
	selectsField
	selectsPath
)

// New compiles the paths and the filter of a definition.
func New(def *schema.Definition) (*Source, error) {
	s := &Source{def: def}
	for i := range def.Fields {
		field, err := s.compile(def.Fields[i].Path)
		if err != nil {
			return nil, err
		}
		field.numeric = def.Fields[i].Type == schema.Numeric
		s.fields = append(s.fields, field)
	}
	var err error
	if s.score, err = s.compileOptional(def.ScoreField); err != nil {
		return nil, err
	}
	if s.language, err = s.compileOptional(def.LanguageField); err != nil {
		return nil, err
	}
	if s.payload, err = s.compileOptional(def.PayloadField); err != nil {
		return nil, err
	}
	s.hidden = slices.DeleteFunc([]string{def.ScoreField, def.LanguageField}, func(name string) bool {
		return name == "" || slices.ContainsFunc(def.Fields, func(f schema.Field) bool { return f.Path == name })
	})
	if def.Filter != "" {
		if s.filter, err = expr.CompileCondition(def.Filter, s.addFilterInput); err != nil {
			return nil, err
		}
	}
	s.needed = append(s.needed, s.filterInputs...)
	s.needed = append(s.needed, s.score, s.language, s.payload)
	s.needed = append(s.needed, s.fields...)
	s.findDependencies()
	return s, nil
}

func (s *Source) addFilterInput(name string) (column int, err error) {
	input := Selector{kind: selectsKey}
	if i := s.def.FieldIndex(name); i >= 0 {
		input = s.fields[i]
	} else if name != "__key" {
		input, err = s.compile(name)
	}
	s.filterInputs = append(s.filterInputs, input)
	return len(s.filterInputs) - 1, err
}

func (s *Source) compileOptional(name string) (Selector, error) {
	if name == "" {
		return Selector{}, nil
	}
	return s.compile(name)
}

var undotted = regexp.MustCompile(`^\$\w`)

func (s *Source) compile(name string) (Selector, error) {
	selector := Selector{kind: selectsField, name: []byte(name)}
	if s.def.On == schema.Hash {
		return selector, nil
	}
	if undotted.MatchString(name) { // the legacy path of a member such as $type, which Redis reads as $.type
		if dotted, err := s.compile("$." + name[1:]); err == nil {
			selector.fallback = &dotted
		}
	}
	path, err := parsePath(selector.name)
	if err != nil {
		return Selector{}, fmt.Errorf("%s '%.200s': %s", "Invalid JSONPath", name, strings.TrimPrefix(err.Error(), "ERR "))
	}
	selector.kind = selectsPath
	if path.IsSimple() {
		selector.path = path
	}
	return selector, nil
}

// Select resolves the name of an attribute, or else a hash field or a JSON path that starts with $.
func (s *Source) Select(name string) (Selector, error) {
	if i := s.def.FieldIndex(name); i >= 0 {
		return s.fields[i], nil
	}
	if s.def.On == schema.JSON && !strings.HasPrefix(name, "$") {
		return Selector{}, nil
	}
	return s.compile(name)
}

// Type is the type of the keys that the index may cover. JSON shares it with other registered types.
func (s *Source) Type() keyspace.Type {
	if s.def.On == schema.JSON {
		return object.TypeRegistered
	}
	return keyspace.TypeHash
}

// Covers reports whether an entry has the index's type and one of its prefixes.
func (s *Source) Covers(e keyspace.Entry) bool {
	if !s.hasType(e) {
		return false
	}
	key := e.Key()
	for _, prefix := range s.def.Prefixes {
		if len(key) >= len(prefix) && string(key[:len(prefix)]) == prefix {
			return true
		}
	}
	return false
}

func (s *Source) hasType(e keyspace.Entry) bool {
	return e.Type() == s.Type() && (s.def.On == schema.Hash || isJSON(e))
}
