package backup

import (
	"fmt"
	"os"
	"slices"

	"clusternode/internal/admin/client"
	"clusternode/internal/archive/catalog"
	"clusternode/slots"
)

// targetFacts decide what is read from an archive.
type targetFacts struct {
	pinning  slots.Pinning
	hasKeys  bool
	lineages []string // to which its primaries write
}

func (s *restoreRun) inspectTarget() (t targetFacts, err error) {
	v, err := s.NewView()
	if err != nil {
		return t, err
	}
	defer v.Close()
	for _, n := range v.Primaries() {
		info, err := n.Conn.Text("INFO", "everything")
		t.hasKeys = t.hasKeys || n.Keys > 0 || err != nil // Without INFO, it is not known to be new.
		t.lineages = append(t.lineages, client.InfoField(info, "archive_lineage"))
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
	if l.Standalone || set.Empty() { // There, a key may get its value from any slot.
		set = slots.Full()
	}
	inUse := t.hasKeys || slices.Contains(t.lineages, l.ID)
	return set, !s.NoShared && !s.partial() && (s.Shared || !inUse)
}

// privateDir creates a temporary directory that only this user can read.
func privateDir() (string, error) {
	dir, err := os.MkdirTemp("", "clusternode-restore-")
	if err != nil {
		return "", fmt.Errorf("%w. Set TMPDIR to a writable directory", err)
	}
	return dir, nil
}

// restoreArchive rebuilds the whole point before it changes the target.
func (s *restoreRun) restoreArchive() (*RestoreResult, error) {
	target, err := s.inspectTarget()
	if err != nil {
		return nil, err
	}
	dir, err := privateDir()
	if err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	defer os.RemoveAll(dir)
	r := &recovery{
		Archive: s.Archive, ctx: s.Ctx, note: s.Note, loader: s.Loader, memory: memoryBound(s.MaxMemory), at: s.At,
		needs: func(l *catalog.Lineage) (*slots.Set, bool) { return s.needs(target, l) },
	}
	point, err := r.run(dir)
	if err != nil {
		return nil, fmt.Errorf("%w\nNothing was changed", err)
	}
	s.dataMemory = r.data
	if point.hasShared && point.shared == nil && !s.NoShared && !s.partial() {
		s.Note("The target is in use, so its settings and users stay as they are. To restore them too, use --shared.")
	}
	result, err := s.restore(point.dumps, 0, point.shared)
	if result != nil {
		result.Lineage, result.Points = r.lineage.ID, point.points
	}
	return result, err
}
