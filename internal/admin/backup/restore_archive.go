package backup

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/admin/topology"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/slots"
)

// targetFacts decide what is restored.
type targetFacts struct {
	pinning  slots.Pinning
	used     bool     // it has keys, or has had shared users or tenants
	lineages []string // to which its primaries write
	tenants  topology.TenantRefs
}

func (s *restoreRun) inspectTarget() (t targetFacts, err error) {
	if err := s.target.look(); err != nil {
		return t, err
	}
	v := s.target.view
	for _, n := range v.Primaries() {
		info, err := n.Conn.Text("INFO", "everything")
		t.used = t.used || n.Keys > 0 || err != nil // Without INFO, it is not known to be new.
		t.lineages = append(t.lineages, client.InfoField(info, "archive_lineage"))
	}
	if decides := !s.Shared && !s.NoShared && !s.partial(); decides && !t.used {
		if t.used, err = hasHadUsers(v); err != nil {
			return t, err
		}
	}
	if t.tenants, err = v.TenantRefs(); err != nil {
		return t, err
	}
	t.pinning, err = v.Pinning()
	return t, err
}

// needs implements recovery.needs. A target that is in use keeps its settings and users, even after FLUSHALL.
func (s *restoreRun) needs(t targetFacts, l *catalog.Lineage) (set *slots.Set, shared bool) {
	set = new(slots.Set)
	for _, pinning := range l.Pinnings() {
		set.Union(s.sourceSlots(pinning, t.pinning))
	}
	for _, to := range t.tenants { // A tenant may have another slot in the target.
		if from, ok := s.source.refs.WithID(to.ID); ok && s.Databases == nil && to.Number.Pinned() && s.selects(to.Number.Slot()) {
			set.Union(slotsOf(from.Number))
		}
	}
	switch {
	case s.only != nil && s.only.Number != 0:
		set = slotsOf(s.only.Number)
	case s.Slots != nil && (s.Scope.IntoTenant() || len(s.MapDatabases) > 0): // So may a database.
		set = slots.Full()
	}
	if l.Standalone || set.Empty() { // There, a key may get its value from any slot.
		set = slots.Full()
	}
	inUse := t.used || slices.Contains(t.lineages, l.ID)
	return set, !s.NoShared && !s.partial() && (s.Shared || !inUse)
}

// chooseTenant implements recovery.choose.
func (s *restoreRun) chooseTenant(src sourceTenants) (*slots.Tenant, error) {
	if err := s.selectTenants(src); err != nil {
		return nil, fmt.Errorf("%w. For a tenant that was removed, choose an earlier time with --at", err)
	}
	if s.only == nil {
		return nil, nil
	}
	return &s.only.Number, nil
}

// restoreArchive rebuilds the whole point before it changes the target.
func (s *restoreRun) restoreArchive() (*RestoreResult, error) {
	target, err := s.inspectTarget()
	if err != nil {
		return nil, err
	}
	dir, err := scratch.New()
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	defer dir.Close()
	r := &recovery{
		Archive: s.Archive, ctx: s.Ctx, note: s.Note, loader: s.Loader, memory: memoryBound(s.MaxMemory), at: s.At, targetLineages: target.lineages,
		needs: func(l *catalog.Lineage) (*slots.Set, bool) { return s.needs(target, l) },
	}
	if !s.Scope.Whole() || len(s.SkipTenants) > 0 || s.Slots != nil && len(target.tenants) > 0 {
		r.choose = s.chooseTenant
	}
	point, err := r.run(dir)
	if err == nil && r.choose == nil {
		err = s.selectTenants(point.tenants)
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nNothing was changed", err)
	}
	s.dataMemory = r.data
	if err := point.indexes.Unreadable; err != nil {
		s.Note("Search indexes, if the cluster had any, are not restored: %v", err)
	}
	s.indexes.Set = point.indexes.Set
	keepsShared := point.hasShared && point.shared == nil && !s.NoShared && !s.partial()
	if keepsShared {
		s.Note(sharedKept)
	}
	result, err := s.restore(point.dumps, 0, point.shared)
	if result != nil {
		result.Lineage, result.Points = r.lineage.ID, point.points
		result.Resume.Shared = point.shared != nil
		result.Resume.NoShared = keepsShared
	}
	return result, err
}
