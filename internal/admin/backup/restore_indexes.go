package backup

import (
	"slices"

	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/topology"
	"clusternode/internal/search/catalog"
	"clusternode/rdb"
)

// restoresIndexes reports whether whole databases are restored, and therefore their indexes.
func (s *restoreRun) restoresIndexes() bool { return s.Slots == nil && s.Patterns == nil }

// restoreIndexes follows the keys, which are written faster without indexes.
func (w *writer) restoreIndexes() error {
	found, result := w.found, w.result
	result.IndexesLeftOut = nil
	if !w.restoresIndexes() {
		return nil
	}
	if err := w.indexes.Unreadable; err != nil {
		result.IndexesLeftOut = append(result.IndexesLeftOut, "of unknown names ("+err.Error()+")")
	}
	target := func(source int) (int, bool) {
		db, placed := found.target(source)
		return db, placed && found.hasDatabase(source)
	}
	result.IndexesLeftOut = append(result.IndexesLeftOut, w.indexes.Missing(target)...)
	wanted, err := w.indexes.Set.Renumber(target)
	if err != nil || wanted == nil {
		return err
	}
	leftOut, err := indexes.Copy{Wanted: wanted, Origin: w.indexes.Origin, Replace: w.Replace, DryRun: w.DryRun}.To(anyPrimary(w.target.view).Conn)
	if err == nil {
		result.Indexes = len(wanted.All()) - indexes.CountIndexes(leftOut)
		result.SearchRestored = len(catalog.Diff(nil, wanted)) > len(leftOut)
	}
	result.IndexesLeftOut = slices.Concat(result.IndexesLeftOut, wanted.Invalid(), leftOut)
	if result.Indexes > 0 && !w.DryRun {
		w.Note("Search indexes restored: %d. The nodes build them in the background; FT.INFO shows the progress.", result.Indexes)
	}
	return err
}

// anyPrimary needs a view in which every slot is served.
func anyPrimary(v *topology.View) *topology.Node {
	return v.Filter(func(n *topology.Node) bool { return n.Conn != nil && !n.Replica() && !n.Slots.Empty() })[0]
}

// SkippedRedisSearch reports whether Modules includes a record of Redis' search module.
func (r *RestoreResult) SkippedRedisSearch() bool {
	return slices.ContainsFunc(r.Modules, rdb.IsSearchRecord)
}
