package backup

import (
	"slices"

	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/indexes"
	"clusternode/internal/admin/topology"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate"
	"clusternode/rdb"
	"clusternode/slots"
)

// Every RDB file has the definitions of all search indexes, also in a cluster. Only the archive of a cluster takes
// them from its shared state, because their changes are not in its streams.

// savedIndexes are the definitions of a source.
type savedIndexes struct {
	set        *catalog.Set
	unreadable error // why some are missing
}

func isIndexes(it rdb.Item) bool { return it.Kind == rdb.ItemAux && string(it.Name) == catalog.AuxName }

// add takes an item for which isIndexes holds. An error must not keep the keys from being restored.
func (s *savedIndexes) add(it rdb.Item, exported slots.Tenant) {
	set, err := catalog.Decode(string(it.Text))
	if err == nil && exported != 0 {
		set, err = set.Renumber(func(db int) (int, bool) { return exported.DB(db), db < slots.TenantDatabases })
	}
	if err == nil {
		set, err = s.set.With(catalog.Diff(nil, set)...)
	}
	if err != nil {
		s.unreadable = err
		return
	}
	s.set = set
}

func indexesOfState(state *sharedstate.State, unreadable error) savedIndexes {
	return savedIndexes{catalog.Read(state, nil), unreadable}
}

// restoresIndexes reports whether whole databases are restored, and therefore their indexes.
func (s *restoreRun) restoresIndexes() bool { return s.Slots == nil && s.Patterns == nil }

// restoreIndexes follows the keys, which are written faster without indexes.
func (s *restoreRun) restoreIndexes(found *surveyed, result *RestoreResult) error {
	if !s.restoresIndexes() {
		return nil
	}
	if err := s.indexes.unreadable; err != nil {
		result.IndexesLeftOut = append(result.IndexesLeftOut, "of unknown names ("+err.Error()+")")
	}
	wanted, err := s.indexes.set.Renumber(func(source int) (int, bool) {
		db, placed := found.target(source)
		return db, placed && found.hasDatabase(source)
	})
	if err != nil || wanted == nil {
		return err
	}
	v, err := s.NewView() // The primaries may have changed while the keys were written.
	if err != nil {
		return err
	}
	defer v.Close()
	leftOut, err := indexes.Copy{Wanted: wanted, Replace: s.Replace}.To(anyPrimary(v).Conn)
	if err == nil {
		result.Indexes = len(wanted.All()) - len(leftOut)
	}
	result.IndexesLeftOut = slices.Concat(result.IndexesLeftOut, wanted.Invalid(), leftOut)
	if result.Indexes > 0 {
		s.Note("Search indexes restored: %d. The nodes build them in the background; FT.INFO shows the progress.", result.Indexes)
	}
	return err
}

// anyPrimary needs a view in which every slot is served.
func anyPrimary(v *topology.View) *topology.Node {
	return v.Filter(func(n *topology.Node) bool { return n.Conn != nil && !n.Replica() && !n.Slots.Empty() })[0]
}

// addIndexes keeps the tenant's definitions from a snapshot, with the numbers that its clients see.
func (e *export) addIndexes(it rdb.Item) error {
	all, err := catalog.Decode(string(it.Text))
	if err != nil {
		return err
	}
	own, err := all.Renumber(func(db int) (int, bool) { return slots.ShownDB(db), slots.TenantOf(db) == e.Number })
	e.mu.Lock()
	defer e.mu.Unlock()
	if own != nil {
		e.indexes = dumpconv.AppendAux(nil, catalog.AuxName, own.Encode())
	}
	return err
}
