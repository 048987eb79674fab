package sharedstate

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Kind says what an entry is. Kinds of newer releases are kept.
type Kind byte

// The values are part of the bus protocol and of the file.
const (
	Setting Kind = iota + 1
	User
	Library
	Adopted         // the name of a user that came from files, without a value; it outlasts the user
	Reserved        // the same for a shared user whose name some node also has in a file
	Tenant          // the value is a tenant.Definition
	TenantRecord    // which numbers tenants have had; see package catalog
	Search          // a search index, an alias or a synonym group; see package search/catalog
	TenantLibraries // all function libraries of one tenant; see package tenant/catalog
)

// The limits of a state.
const (
	MaxSize    = 32 << 20 // bytes, as Size counts them
	MaxEntry   = 8 << 20  // bytes of a name and its value
	MaxEntries = 50_000
)

// Sum identifies the content of a state. That of the empty state is the zero value.
type Sum [sha256.Size]byte

type key struct {
	kind Kind
	name string
}

func (k key) compare(o key) int {
	return cmp.Or(cmp.Compare(k.kind, o.kind), strings.Compare(k.name, o.name))
}

// entry is a value, or its deletion in a patch.
type entry struct {
	key
	value   string
	deleted bool
	encoded string // name and value are parts of it
	sum     Sum    // of encoded
}

// State is a set of entries. The nil State is empty.
type State struct {
	entries []*entry
	size    int
	sum     Sum

	extendedSearch bool
}

func (s *State) list() []*entry {
	if s == nil {
		return nil
	}
	return s.entries
}

// Sum identifies the content.
func (s *State) Sum() Sum {
	if s == nil {
		return Sum{}
	}
	return s.sum
}

// Size is the number of bytes of the names and values, and a few more for each entry.
func (s *State) Size() int {
	if s == nil {
		return 0
	}
	return s.size
}

func (s *State) search(k key) (int, bool) {
	return slices.BinarySearchFunc(s.list(), k, func(e *entry, k key) int { return e.compare(k) })
}

// Get returns the value of an entry.
func (s *State) Get(k Kind, name string) (value string, ok bool) {
	at, ok := s.search(key{k, name})
	if !ok {
		return "", false
	}
	return s.entries[at].value, true
}

func (s *State) ofKind(k Kind) []*entry {
	from, _ := s.search(key{kind: k})
	to, _ := s.search(key{kind: k + 1})
	return s.list()[from:max(from, to)]
}

// Len is the number of entries of a kind.
func (s *State) Len(k Kind) int { return len(s.ofKind(k)) }

// UsesTenants reports whether a node may have keys of tenants. It stays true after the last one is removed.
func (s *State) UsesTenants() bool { return s.Len(Tenant)+s.Len(TenantRecord) > 0 }

// UsesSearch reports whether the cluster has a search index.
func (s *State) UsesSearch() bool { return s.Len(Search) > 0 }

// ExtendedSearchFormat begins the value of a Search entry that release 0.4.0 cannot use. It is the format
// number 2, as package search/catalog encodes it.
const ExtendedSearchFormat = "\x012"

func isExtendedSearch(k Kind, value string) bool {
	return k == Search && strings.HasPrefix(value, ExtendedSearchFormat)
}

// UsesExtendedSearch reports whether an entry has ExtendedSearchFormat.
func (s *State) UsesExtendedSearch() bool { return s != nil && s.extendedSearch }

// UsesExtendedSearch reports whether the change sets an entry with ExtendedSearchFormat.
func (c Change) UsesExtendedSearch() bool { return !c.Delete && isExtendedSearch(c.Kind, c.Value) }

// All returns the names and values of a kind, sorted by name.
func (s *State) All(k Kind) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, e := range s.ofKind(k) {
			if !yield(e.name, e.value) {
				return
			}
		}
	}
}

// Change sets or deletes an entry.
type Change struct {
	Kind        Kind
	Name, Value string
	Delete      bool
}

// With returns the state after the changes, of which the last one for an entry counts. It fails beyond a limit.
func (s *State) With(changes ...Change) (*State, error) {
	entries := make([]*entry, 0, len(changes))
	for _, c := range slices.Backward(changes) {
		if c.Kind == 0 || c.Kind >= deletion {
			return nil, fmt.Errorf("invalid kind %d of shared entry", c.Kind)
		}
		if size := len(c.Name) + len(c.Value); size > MaxEntry {
			return nil, fmt.Errorf("a shared user, setting or library is limited to %d MiB, but this one has %d bytes", MaxEntry>>20, size)
		}
		entries = append(entries, newEntry(c))
	}
	slices.SortStableFunc(entries, func(a, b *entry) int { return a.compare(b.key) })
	return s.merge(slices.CompactFunc(entries, func(a, b *entry) bool { return a.key == b.key }))
}

// merge applies changes that are sorted and distinct.
func (s *State) merge(changes []*entry) (*State, error) {
	next := &State{entries: make([]*entry, 0, len(s.list())+len(changes))}
	hash := sha256.New()
	for old, changed := range pairs(s.list(), changes) {
		if e := cmp.Or(changed, old); !e.deleted {
			next.entries, next.size = append(next.entries, e), next.size+len(e.encoded)
			hash.Write(e.sum[:])
			next.extendedSearch = next.extendedSearch || isExtendedSearch(e.kind, e.value)
		}
	}
	switch {
	case len(next.entries) == 0:
		return nil, nil
	case len(next.entries) > MaxEntries:
		return nil, fmt.Errorf("a cluster can share at most %d users, settings and libraries", MaxEntries)
	case next.size > MaxSize:
		return nil, fmt.Errorf("the shared users, settings and libraries are limited to %d MiB in total", MaxSize>>20)
	}
	hash.Sum(next.sum[:0])
	return next, nil
}

// pairs walks two sorted lists. For each key it yields the entry of both, or nil where a list has none.
func pairs(a, b []*entry) iter.Seq2[*entry, *entry] {
	return func(yield func(*entry, *entry) bool) {
		for len(a) > 0 || len(b) > 0 {
			var x, y *entry
			order := cmp.Compare(len(b), len(a)) // right if one is empty
			if len(a) > 0 && len(b) > 0 {
				order = a[0].compare(b[0].key)
			}
			if order <= 0 {
				x, a = a[0], a[1:]
			}
			if order >= 0 {
				y, b = b[0], b[1:]
			}
			if !yield(x, y) {
				return
			}
		}
	}
}

// Diff returns the changes that lead from one state to another, sorted by kind and name.
func Diff(from, to *State) (changes []Change) {
	for _, e := range NewPatch(from, to).entries {
		changes = append(changes, Change{e.kind, e.name, e.value, e.deleted})
	}
	return changes
}
