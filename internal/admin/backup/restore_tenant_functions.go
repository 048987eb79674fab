package backup

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/tenant/catalog"
	"clusternode/rdb"
	"clusternode/slots"
)

// restoresTenantLibraries reports whether tenants are restored as a whole, and therefore with their function libraries.
// A database map selects databases too, but for one tenant it moves an application, which needs its libraries.
func (o RestoreOptions) restoresTenantLibraries() bool {
	mapsTenant := o.oneTenant() && len(o.MapDatabases) > 0 && o.Slots == nil && o.Patterns == nil
	return (o.all() || mapsTenant) && !o.MissingOnly && !o.NoFunctions
}

// readStateForLibraries reads a backup's shared state despite NoShared, because the libraries in it are the tenants' data.
// A failure does not end the restore, since that option is also the remedy for a damaged state.
func (s *restoreRun) readStateForLibraries() {
	needed := s.restoresTenantLibraries() && len(s.source.refs) > 0 && !s.source.exported
	if !needed || s.source.state != nil {
		return
	}
	var err error
	if s.Stored != nil {
		err = s.Stored.fetchShared(s.Ctx)
	}
	if err == nil {
		s.source.state, err = s.readShared()
	}
	if err != nil {
		s.Note("Cannot read the shared state: %v", err)
	}
}

// findLibraries reads the libraries of the source's tenants from its shared state. Those of an export, and of a source
// that is no tenant, are in the data files. Afterwards, found.libraries has those that go to no tenant.
func (r *tenantRestore) findLibraries() error {
	if !r.restoresTenantLibraries() {
		return nil
	}
	r.libraries = map[slots.Tenant]topology.LibrarySet{}
	inFiles := r.only != nil && (r.only.Number == 0 || r.source.exported)
	if inFiles {
		r.libraries[r.only.Number] = topology.NewLibrarySet(r.found.libraries)
	} else if err := r.readLibraries(); err != nil {
		return err
	}
	if r.Scope.IntoTenant() {
		r.found.libraries = nil
	} else if r.only != nil && !inFiles {
		r.found.libraries = slices.Sorted(maps.Values(r.libraries[r.only.Number]))
	}
	return nil
}

func (r *tenantRestore) readLibraries() error {
	if r.source.state == nil && len(r.source.refs) > 0 {
		r.Note("Without the shared state, the function libraries of tenants are not restored.")
	}
	for _, ref := range r.source.refs {
		payload := catalog.Libraries(r.source.state, ref.Number)
		if payload == "" {
			continue
		}
		sources, err := rdb.ReadFunctions([]byte(payload), false)
		if err != nil {
			return fmt.Errorf("cannot read the function libraries of tenant %s: %w", ref.Name, err)
		}
		var codes []string
		for _, code := range sources {
			codes = append(codes, string(code))
		}
		r.libraries[ref.Number] = topology.NewLibrarySet(codes)
	}
	return nil
}

// eachLibrarySet calls f for each tenant of the target that gets libraries.
func (r *tenantRestore) eachLibrarySet(f func(to topology.TenantRef, wanted, existing topology.LibrarySet) error) error {
	for _, from := range slices.Sorted(maps.Keys(r.libraries)) {
		to, restored := r.targets.Numbered(r.found.tenants[from])
		if !restored || len(r.libraries[from]) == 0 {
			continue
		}
		var err error
		existing := topology.LibrarySet{}
		if !r.found.planned[to.Number] {
			existing, err = anyPrimary(r.target.view).LibrariesOf(to)
		}
		if err == nil {
			err = f(to, r.libraries[from], existing)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// libraryConflict finds a library that a tenant has with different code.
func (r *tenantRestore) libraryConflict() error {
	return r.eachLibrarySet(func(to topology.TenantRef, wanted, existing topology.LibrarySet) error {
		for name, code := range wanted {
			if old, exists := existing[name]; exists && old != code {
				return conflictError{fmt.Errorf("function library %q of tenant %s already exists with different code. Use --replace to overwrite libraries and keys", name, to.Name)}
			}
		}
		return nil
	})
}

func (w *writer) restoreTenantLibraries() error {
	return w.tenants.eachLibrarySet(w.addTenantLibraries)
}

// addTenantLibraries adds to the libraries that a tenant has. Rejected code is reported in the result, and does not keep
// the keys from being restored.
func (w *writer) addTenantLibraries(to topology.TenantRef, wanted, all topology.LibrarySet) (err error) {
	var added []string
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		label := name + " of tenant " + to.Name
		switch old, exists := all[name]; {
		case old == wanted[name]:
		case exists && !w.Replace:
			w.Note("Function library %s exists with different code, and is kept.", label)
			w.result.Libraries = append(w.result.Libraries, label)
		default:
			all[name] = wanted[name]
			added = append(added, label)
		}
	}
	if len(added) > 0 && !w.DryRun {
		err = anyPrimary(w.target.view).SetLibrariesOf(to, all)
	}
	if reply := client.ErrorReply(err); strings.HasPrefix(reply, "ERR ") || strings.HasPrefix(reply, "OOM ") {
		w.Note("Function libraries were rejected: %v", err)
		w.result.Libraries = append(w.result.Libraries, added...)
		return nil
	}
	if err == nil {
		w.result.LibrariesLoaded = append(w.result.LibrariesLoaded, added...)
	}
	return err
}
