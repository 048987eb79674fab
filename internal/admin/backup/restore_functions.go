package backup

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/script"
)

// addLibraries adds the function libraries of one file. Within a file the last version of a
// library counts, as it does when a node loads the file.
func (found *surveyed) addLibraries(inFile []script.StoredLibrary) {
	for _, l := range new(script.Registry).With(inFile...).Libraries() {
		if !slices.Contains(found.libraries, string(l.Code)) {
			found.libraries = append(found.libraries, string(l.Code))
		}
	}
}

// restoreLibraries loads the libraries into all primaries, including those without slots.
// If the files have different versions of a library, the first file wins.
func (w *writer) restoreLibraries() error {
	v := w.target.view
	w.result.Libraries = []string{}
	if len(w.found.libraries) == 0 {
		return nil
	}
	existing, err := v.Libraries()
	if err != nil {
		return err
	}
	seen := map[string]bool{}
	for _, code := range w.found.libraries {
		name, complete := script.LibraryName([]byte(code)), false
		if seen[name] {
			w.Note("The files have different versions of function library %q. Only the first is restored.", name)
		} else if complete, err = w.restoreLibrary(v, existing, name, code); err != nil {
			return err
		}
		seen[name] = true
		if !complete {
			firstLine, _, _ := strings.Cut(code, "\n")
			w.result.Libraries = append(w.result.Libraries, firstLine)
		}
	}
	return nil
}

// restoreLibrary reports whether all primaries have the library afterwards. Code that a node
// rejects is no error, because it must not keep the keys from being restored.
func (w *writer) restoreLibrary(v *topology.View, existing map[*topology.Node]topology.LibrarySet, name, code string) (complete bool, err error) {
	for _, n := range v.Primaries() {
		old, exists := existing[n][name]
		switch {
		case !exists || old == code || w.Replace:
		case w.Resuming:
			w.Note("Function library %q exists with different code, and is kept.", name)
			return false, nil
		case !w.DryRun: // A dry run has recorded the conflict.
			return false, fmt.Errorf("%s: function library %q already exists with different code", n.Addr, name)
		}
	}
	complete = true
	loaded := false
	for _, n := range v.Primaries() {
		if existing[n][name] == code {
			continue
		}
		loaded = true
		if w.DryRun {
			break
		}
		_, err := n.Conn.Do("FUNCTION", "LOAD", "REPLACE", code)
		if strings.HasPrefix(client.ErrorReply(err), "ERR ") {
			w.Note("Function library %q was rejected: %v", name, err)
			complete = false
		} else if err != nil {
			return false, err
		}
	}
	if complete && loaded && !slices.Contains(w.result.LibrariesLoaded, name) {
		w.result.LibrariesLoaded = append(w.result.LibrariesLoaded, name)
	}
	return complete, nil
}
