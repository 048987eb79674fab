package catalog

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/search/schema"
	"clusternode/internal/sharedstate"
)

// Index is a definition in a database. It is immutable, and successive Sets share it while it is unchanged.
type Index struct {
	DB int // the real number, also for a tenant
	*schema.Definition
	// Layout is a hash of the definition without its name and synonyms, and Version includes the synonyms.
	// Both are equal on all nodes.
	Layout, Version uint64

	stored string // the value of its entry
	groups []group
}

// group is an entry with synonyms, or with a chunk of a dictionary.
type group struct{ id, stored string }

// Set is an immutable set of indexes, aliases and dictionaries. The nil Set is empty.
type Set struct {
	state   *sharedstate.State
	sorted  []*Index
	indexes map[ref]*Index
	aliases map[ref]string
	invalid []string

	dictionaries map[ref]*Dictionary
}

// Read decodes the search entries of a state. It reuses the unchanged indexes of previous.
func Read(state *sharedstate.State, previous *Set) *Set {
	if state.Len(sharedstate.Search) == 0 {
		return nil
	}
	s := &Set{state: state, indexes: map[ref]*Index{}, aliases: map[ref]string{}, dictionaries: map[ref]*Dictionary{}}
	definitions, groups := map[ref]string{}, map[ref][]group{}
	for name, value := range state.All(sharedstate.Search) {
		switch k, ok := decodeKey(name); {
		case ok && k.kind == indexEntry:
			definitions[k.ref] = value
		case ok && k.kind == aliasEntry && len(decodeValue(value)) == 1:
			s.aliases[k.ref] = decodeValue(value)[0]
		case ok && k.kind == synonymsEntry:
			groups[k.ref] = append(groups[k.ref], group{k.group, value})
		case ok && k.kind == dictionaryEntry && strings.HasPrefix(value, string(extendedFormat)):
			s.addChunk(k, value)
		default:
			s.invalid = append(s.invalid, fmt.Sprintf("the search entry %.100q: %v", name, errFormat))
		}
	}
	for _, r := range slices.SortedFunc(maps.Keys(definitions), compareRefs) {
		x := previous.Get(r.db, r.name)
		if x == nil || x.stored != definitions[r] || !slices.Equal(x.groups, groups[r]) {
			var err error
			if x, err = decodeIndex(r, definitions[r], groups[r]); err != nil {
				s.invalid = append(s.invalid, fmt.Sprintf("the search index %.100q of database %d: %v", r.name, r.db, err))
				continue
			}
		}
		s.indexes[r] = x
		s.sorted = append(s.sorted, x)
	}
	return s
}

func compareRefs(a, b ref) int {
	return cmp.Or(cmp.Compare(a.db, b.db), strings.Compare(a.name, b.name))
}

func decodeIndex(r ref, stored string, groups []group) (*Index, error) {
	args := decodeValue(stored)
	if args == nil {
		return nil, errFormat
	}
	d, err := schema.Parse(r.name, args)
	if err != nil {
		return nil, err
	}
	x := &Index{DB: r.db, Definition: d, stored: stored, groups: groups}
	hash := sha256.New()
	hash.Write([]byte(stored))
	x.Layout = binary.BigEndian.Uint64(hash.Sum(nil))
	if len(groups) > 0 {
		d.Synonyms = make(map[string][]string, 2*len(groups))
	}
	for _, g := range groups {
		terms := decodeValue(g.stored)
		if terms == nil {
			return nil, errFormat
		}
		for _, term := range terms {
			d.Synonyms[term] = append(d.Synonyms[term], g.id)
		}
		hash.Write([]byte(joinWords(g.id, g.stored)))
	}
	x.Version = binary.BigEndian.Uint64(hash.Sum(nil))
	return x, nil
}

var empty Set

func (s *Set) content() *Set { return cmp.Or(s, &empty) }

// With returns the set after some changes.
func (s *Set) With(changes ...sharedstate.Change) (*Set, error) {
	state, err := s.content().state.With(changes...)
	return Read(state, s), err
}

// All returns the indexes, sorted by database and name. The caller must not change the slice.
func (s *Set) All() []*Index { return s.content().sorted }

// Get returns the index with a name, or nil.
func (s *Set) Get(db int, name string) *Index { return s.content().indexes[ref{db, name}] }

// Resolve returns the index with a name or, failing that, with an alias, or nil.
func (s *Set) Resolve(db int, name string) *Index {
	if x := s.Get(db, name); x != nil {
		return x
	}
	return s.Aliased(db, name)
}

// Aliased returns the index that has an alias, or nil.
func (s *Set) Aliased(db int, alias string) *Index {
	return s.Get(db, s.content().aliases[ref{db, alias}])
}

// Aliases returns the sorted aliases of an index.
func (s *Set) Aliases(x *Index) (names []string) {
	for alias, target := range s.content().aliases {
		if alias.db == x.DB && target == x.Name {
			names = append(names, alias.name)
		}
	}
	slices.Sort(names)
	return names
}

// Invalid describes the entries that this release cannot use.
func (s *Set) Invalid() []string { return s.content().invalid }

// entries yields the keys and stored values.
func (s *Set) entries() iter.Seq2[key, string] {
	return func(yield func(key, string) bool) {
		for name, value := range s.content().state.All(sharedstate.Search) {
			if k, ok := decodeKey(name); ok && !yield(k, value) {
				return
			}
		}
	}
}

// Databases returns the sorted databases that have an entry.
func (s *Set) Databases() (dbs []int) {
	for k := range s.entries() {
		dbs = append(dbs, k.db)
	}
	slices.Sort(dbs)
	return slices.Compact(dbs)
}

// Without returns the set without anything of the databases that match.
func (s *Set) Without(match func(db int) bool) *Set {
	var changes []sharedstate.Change
	for k := range s.entries() {
		if match(k.db) {
			changes = append(changes, k.delete())
		}
	}
	if len(changes) == 0 {
		return s
	}
	rest, _ := s.With(changes...) // deletions exceed no limit
	return rest
}

// Renumber moves everything to other databases, and leaves out those for which target reports false.
func (s *Set) Renumber(target func(db int) (int, bool)) (*Set, error) {
	var changes []sharedstate.Change
	for k, value := range s.entries() {
		if db, ok := target(k.db); ok {
			k.db = db
			changes = append(changes, sharedstate.Change{Kind: sharedstate.Search, Name: k.encode(), Value: value})
		}
	}
	return (*Set)(nil).With(changes...)
}

// Includes reports whether the changes would leave the set as it is.
func (s *Set) Includes(changes []sharedstate.Change) bool {
	return !slices.ContainsFunc(changes, func(c sharedstate.Change) bool {
		value, exists := s.content().state.Get(c.Kind, c.Name)
		return exists == c.Delete || value != c.Value
	})
}

// Diff returns the changes that lead from one set to another.
func Diff(from, to *Set) []sharedstate.Change {
	changes := sharedstate.Diff(from.content().state, to.content().state)
	return slices.DeleteFunc(changes, func(c sharedstate.Change) bool { return c.Kind != sharedstate.Search })
}
