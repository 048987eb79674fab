package script

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
)

// StoredLibrary is a function library as part of the dataset.
//
// A file or a primary may supply a library that this engine cannot load. It is kept without
// functions, so that the keys stay available and the code is still saved and replicated.
type StoredLibrary struct {
	Name   string // empty if the code has no name
	Code   []byte
	Loaded *Library // nil if the code could not be loaded
}

// Functions returns the functions that the library registered.
func (l StoredLibrary) Functions() []*Program {
	if l.Loaded == nil {
		return nil
	}
	return l.Loaded.Functions
}

// Registry is an immutable set of function libraries. The zero value is empty. As in Redis,
// library names are case-sensitive and function names are not.
type Registry struct {
	libraries shardMap[*registered] // by name; see key
	functions shardMap[*Program]    // by lower-case name
	codeBytes int64
	added     int  // the number of libraries that were ever added
	unnamed   int  // the number of libraries without a name
	overlaps  bool // a library may hide a function of an earlier one

	ordered atomic.Pointer[[]StoredLibrary] // the result of Libraries, once it is needed
}

// registered is a library with its position in the load order.
type registered struct {
	StoredLibrary
	position int
}

// key is the name, or a unique substitute that no name can be, because a name is a word of the first line.
func (l *registered) key() string {
	if l.Name == "" {
		return "\n" + strconv.Itoa(l.position)
	}
	return l.Name
}

// clone returns a copy that can be changed.
func (r *Registry) clone() *Registry {
	return &Registry{libraries: r.libraries, functions: r.functions, codeBytes: r.codeBytes, added: r.added, unnamed: r.unnamed, overlaps: r.overlaps}
}

// add appends a library. If two libraries define the same function, the later one wins.
func (r *Registry) add(library StoredLibrary) {
	l := &registered{library, r.added}
	r.added++
	r.libraries.set(l.key(), l)
	r.codeBytes += int64(len(l.Code))
	if l.Name == "" {
		r.unnamed++
	}
	for _, f := range slices.Backward(l.Functions()) {
		name := strings.ToLower(f.Name)
		if old, ok := r.functions.get(name); ok && old.Library != l.Loaded {
			r.overlaps = true
		}
		r.functions.set(name, f)
	}
}

// Function returns the function with the given name, or nil.
func (r *Registry) Function(name []byte) *Program {
	if f, ok := r.functions.getBytes(name); ok {
		return f
	}
	lower := append(make([]byte, 0, 64), name...)
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	f, _ := r.functions.getBytes(lower)
	return f
}

// Libraries returns the libraries in load order. The caller must not modify the slice.
func (r *Registry) Libraries() []StoredLibrary {
	if list := r.ordered.Load(); list != nil {
		return *list
	}
	var list []StoredLibrary
	for _, l := range slices.SortedFunc(r.libraries.values(), func(a, b *registered) int { return a.position - b.position }) {
		list = append(list, l.StoredLibrary)
	}
	list = slices.Clip(list)
	r.ordered.Store(&list)
	return list
}

// Counts returns the numbers of libraries and functions.
func (r *Registry) Counts() (libraries, functions int) { return r.libraries.len, r.functions.len }

// CodeBytes returns the total size of the source code.
func (r *Registry) CodeBytes() int64 { return r.codeBytes }

// Code returns the source code of each library, in load order.
func (r *Registry) Code() [][]byte {
	code := make([][]byte, r.libraries.len)
	for i, l := range r.Libraries() {
		code[i] = l.Code
	}
	return code
}

// Has reports whether a library exists.
func (r *Registry) Has(name string) bool {
	_, ok := r.libraries.get(name)
	return ok && !strings.HasPrefix(name, "\n") || name == "" && r.unnamed > 0
}

// Without returns the registry without a library.
func (r *Registry) Without(name string) *Registry {
	if !r.Has(name) {
		return r
	}
	if r.overlaps || name == "" {
		next := new(Registry)
		for _, l := range r.Libraries() {
			if l.Name != name {
				next.add(l)
			}
		}
		return next
	}
	l, _ := r.libraries.get(name)
	next := r.clone()
	next.libraries.delete(name)
	next.codeBytes -= int64(len(l.Code))
	for _, f := range l.Functions() {
		next.functions.delete(strings.ToLower(f.Name))
	}
	return next
}

// With returns the registry with more libraries. Each replaces an earlier one of the same name.
// It cannot fail; Conflict tells whether a client may make the change.
func (r *Registry) With(added ...StoredLibrary) *Registry {
	next := r
	for _, l := range added {
		if l.Name != "" {
			next = next.Without(l.Name)
		}
		next = next.clone()
		next.add(l)
	}
	return next
}

// Conflict returns an error reply if the added libraries share a name or a function name with
// each other or with the registry. With replace, they may replace libraries of the same name.
func (r *Registry) Conflict(added []StoredLibrary, replace bool) error {
	names := make(map[string]bool, len(added))
	for _, l := range added {
		if names[l.Name] {
			return fmt.Errorf("ERR Library '%s' already exists", l.Name)
		}
		if !replace && r.Has(l.Name) {
			return fmt.Errorf("ERR Library %s already exists", l.Name)
		}
		names[l.Name] = true
	}
	owners := map[string]*Library{}
	for _, l := range added {
		for _, f := range l.Functions() {
			name := strings.ToLower(f.Name)
			old, _ := r.functions.get(name)
			owner := owners[name]
			if old != nil && !names[old.Library.Name] || owner != nil && owner != l.Loaded {
				return fmt.Errorf("ERR Function %s already exists", f.Name)
			}
			owners[name] = l.Loaded
		}
	}
	return nil
}

// LibraryName returns the name in the first line of a library, or "" if there is none. It does
// not validate the rest of the line, so it also works for libraries of other engines.
func LibraryName(code []byte) string {
	if !bytes.HasPrefix(code, []byte("#!")) {
		return ""
	}
	words, _, _ := splitShebang(string(code))
	for _, word := range words {
		if key, value, _ := strings.Cut(word, "="); strings.EqualFold(key, "name") {
			return value
		}
	}
	return ""
}

// ValidLibraryName is LibraryName, but returns "" if anything in the first line is wrong, such as the engine.
func ValidLibraryName(code []byte) string {
	name, _, _ := parseLibraryHeader(string(code)) // loading the library reports the error
	return name
}
