package backup

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/sharedstate"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/catalog"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

// sourceTenants says whose the numbers in a source's files are.
type sourceTenants struct {
	refs        topology.TenantRefs
	definitions []tenant.Definition     // empty without the shared state
	removed     func(slots.Tenant) bool // may be nil
	nodeState   *sharedstate.State      // the committed state in a node's directory, or nil
	state       *sharedstate.State      // has their function libraries; may be nil
	standalone  bool                    // nothing shows that the source was a cluster
	exported    bool                    // it is the export of refs[0]
	unreadable  error                   // why refs is incomplete; it matters only if a tenant has keys
}

func refOf(d tenant.Definition) topology.TenantRef {
	return topology.TenantRef{Name: d.Name, ID: d.ID, Number: d.Number}
}

// tenantsOfState accepts a nil state.
func tenantsOfState(state *sharedstate.State) (sourceTenants, error) {
	found := catalog.Read(state, nil)
	t := sourceTenants{definitions: found.Tenants, removed: found.Removed, state: state}
	for _, d := range t.definitions {
		t.refs = append(t.refs, refOf(d))
	}
	return t, errors.Join(found.Invalid...)
}

// tenantsOfPath reads the tenants from the backup.json or the node's directory that the files of src are in.
func tenantsOfPath(from string, src source) (sourceTenants, error) {
	if len(src.dumps) == 0 || src.dumps[0].entry == nil {
		return tenantsOfNode(from, src)
	}
	index, err := readIndex(src.dumps[0].fs(), filepath.Dir(src.dumps[0].name))
	if err != nil {
		return sourceTenants{}, err
	}
	if index.Export && src.dumps[0].slots == nil { // Its file alone is an ordinary RDB file.
		return sourceTenants{standalone: true}, nil
	}
	return sourceTenants{
		refs: index.Tenants, exported: index.Export, standalone: len(index.Nodes) == 1 && index.Nodes[0].ID == "",
		removed: func(t slots.Tenant) bool { return slices.Contains(index.RemovedTenants, t) },
	}, nil
}

// tenantsOfNode looks for a node's copy of the shared state. Without a readable one, the numbers of tenants are refused.
func tenantsOfNode(from string, src source) (sourceTenants, error) {
	dirs := []string{from}
	if len(src.aofs) > 0 {
		node := filepath.Join(filepath.Dir(src.aofs[0].path), "..")
		if strings.HasSuffix(node, importLogSuffix) {
			node = filepath.Dir(node)
		}
		dirs = append(dirs, node)
	} else {
		dirs = append(dirs, filepath.Dir(src.dumps[0].name))
	}
	for _, dir := range dirs {
		entries, _ := os.ReadDir(dir) // from may be a file.
		entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool { return !strings.HasSuffix(e.Name(), ".shared") })
		if len(entries) != 1 {
			continue
		}
		content, _ := vfs.ReadFile(vfs.OS, filepath.Join(dir, entries[0].Name()), sharedstate.MaxFile)
		states, _ := sharedstate.ParseFile(content)
		return tenantsOfHeld(states)
	}
	return sourceTenants{standalone: true}, nil
}

// tenantsOfHeld also names the tenants of later proposals, because the node may have stopped before it saved their commit.
func tenantsOfHeld(states []sharedstate.Held) (sourceTenants, error) {
	var committed sharedstate.Held
	for _, h := range states {
		if h.Committed && h.Version >= committed.Version {
			committed = h
		}
	}
	t, err := tenantsOfState(committed.State)
	t.nodeState = committed.State
	for _, h := range states {
		for _, d := range catalog.Read(h.State, nil).Tenants {
			if _, known := t.refs.Named(d.Name); !known && h.Version > committed.Version {
				t.refs = append(t.refs, refOf(d))
			}
		}
	}
	return t, err
}

// find takes a name, or the number of a tenant that the source does not define.
func (t *sourceTenants) find(name string) (topology.TenantRef, bool) {
	if ref, ok := t.refs.Named(name); ok {
		return ref, true
	}
	n, err := strconv.Atoi(name)
	return topology.TenantRef{Name: name, Number: slots.TenantOf(n)}, err == nil && slots.TenantOf(n) != 0
}

func (t *sourceTenants) wasRemoved(number slots.Tenant) bool {
	if number == 0 || t.removed == nil || !t.removed(number) {
		return false
	}
	_, defined := t.refs.Numbered(number)
	return !defined
}

func errUndefinedTenant(number slots.Tenant) error {
	return fmt.Errorf("the source has keys of the tenant with number %d, but does not say which tenant that is. "+
		"Restore them with --from-tenant %[1]d --tenant NAME, or leave them out with --skip-tenant %[1]d", number)
}

// recordTenants completes the index after the snapshots, because tenants may have been added or removed meanwhile. It
// returns the shared state to save, which before was when the backup began.
func (s *backupRun) recordTenants(old *topology.View, before *sharedstate.State) (*sharedstate.State, error) {
	if len(s.tenants)+len(s.seen) == 0 {
		return before, nil
	}
	v, err := s.lookAgain(old)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	state, now, err := s.readState(v)
	if err != nil {
		return nil, err
	}
	if state == nil && !v.TellsShared() {
		return nil, errors.New("the cluster has tenants, and identifying them needs INFO or CLUSTER SHARED DUMP")
	}
	for _, t := range now {
		if earlier, ok := s.tenants.Numbered(t.Number); ok && earlier.ID != t.ID {
			return nil, fmt.Errorf("tenant %s was replaced during the backup: run it again", earlier.Name)
		}
	}
	s.index.Version, s.index.Tenants = tenantsVersion, now
	if s.export != nil {
		return s.export.narrow(s.index, state)
	}
	if state == nil && len(now) > 0 {
		s.Note("Without the shared state, the function libraries of tenants are not backed up. An export with --tenant has them.")
	}
	records := catalog.Read(state, nil)
	for _, number := range slices.Sorted(maps.Keys(s.seen)) {
		_, defined := now.Numbered(number)
		switch _, wasDefined := s.tenants.Numbered(number); {
		case defined:
		case wasDefined || records.Removed(number):
			s.index.RemovedTenants = append(s.index.RemovedTenants, number)
		default:
			s.Note("A node has keys of an unknown tenant. To restore this backup without them, use --skip-tenant %d.", number)
		}
	}
	return state, nil
}

// noteTenant records that a snapshot has keys of a tenant.
func (s *backupRun) noteTenant(t slots.Tenant) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen[t] = true
}
