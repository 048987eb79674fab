package script

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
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
	libraries []StoredLibrary     // in load order
	functions map[string]*Program // by lower-case name
	codeBytes int64
}

// newRegistry indexes libraries. If two of them define the same function, the later one wins.
func newRegistry(libraries []StoredLibrary) *Registry {
	r := &Registry{libraries: libraries, functions: make(map[string]*Program, len(libraries))}
	for _, l := range libraries {
		r.codeBytes += int64(len(l.Code))
		for _, f := range slices.Backward(l.Functions()) {
			r.functions[strings.ToLower(f.Name)] = f
		}
	}
	return r
}

// Function returns the function with the given name, or nil.
func (r *Registry) Function(name []byte) *Program {
	if f := r.functions[string(name)]; f != nil {
		return f
	}
	lower := append(make([]byte, 0, 64), name...)
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	return r.functions[string(lower)]
}

// Libraries returns the libraries in load order. The caller must not modify the slice.
func (r *Registry) Libraries() []StoredLibrary { return r.libraries }

// Counts returns the numbers of libraries and functions.
func (r *Registry) Counts() (libraries, functions int) { return len(r.libraries), len(r.functions) }

// CodeBytes returns the total size of the source code.
func (r *Registry) CodeBytes() int64 { return r.codeBytes }

// Code returns the source code of each library, in load order.
func (r *Registry) Code() [][]byte {
	code := make([][]byte, len(r.libraries))
	for i, l := range r.libraries {
		code[i] = l.Code
	}
	return code
}

// Has reports whether a library exists.
func (r *Registry) Has(name string) bool {
	return slices.ContainsFunc(r.libraries, func(l StoredLibrary) bool { return l.Name == name })
}

// Without returns the registry without a library.
func (r *Registry) Without(name string) *Registry {
	return newRegistry(slices.DeleteFunc(slices.Clone(r.libraries), func(l StoredLibrary) bool { return l.Name == name }))
}

// With returns the registry with more libraries. Each replaces an earlier one of the same name.
// It cannot fail; Conflict tells whether a client may make the change.
func (r *Registry) With(added ...StoredLibrary) *Registry {
	last := make(map[string]int, len(added))
	for i, l := range added {
		last[l.Name] = len(r.libraries) + i
	}
	all := slices.Concat(r.libraries, added)
	kept := make([]StoredLibrary, 0, len(all))
	for i, l := range all {
		if at, ok := last[l.Name]; !ok || at == i || l.Name == "" {
			kept = append(kept, l)
		}
	}
	return newRegistry(kept)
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
			old, owner := r.functions[name], owners[name]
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
