package indexes

import (
	"cmp"
	"slices"

	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/valkey"
	"clusternode/internal/sharedstate"
	"clusternode/rdb"
	"clusternode/slots"
)

// Saved are the definitions in a backup. Every RDB file has all of them, also in a cluster. Only the
// archive and the AOFs of a cluster need its shared state, because they lack the later changes.
type Saved struct {
	Set *catalog.Set
	// Unreadable says why some are missing. That must not keep the keys from being restored.
	Unreadable error
	// Origin is FromValkey if a file has the record of valkey-search.
	Origin Origin

	skipped   []catalog.Skipped // of Redis or Valkey
	fromState bool              // the fields of files are older, and are ignored
}

// InState returns the definitions of a shared state, or notes why that could not be read.
func InState(state *sharedstate.State, unreadable error) Saved {
	return Saved{Set: catalog.Read(state, nil), Unreadable: unreadable, fromState: true}
}

// AddFlushed adds the definitions that an older state has for the databases that have none now. A flush may
// drop them, and other shards may record that before the flushed one has its next restore point.
func (s *Saved) AddFlushed(older Saved) {
	kept := s.Set.Databases()
	set, err := s.Set.With(catalog.Diff(nil, older.Set.Without(func(db int) bool { return slices.Contains(kept, db) }))...)
	if err == nil {
		s.Set = set
	}
	s.Unreadable = cmp.Or(s.Unreadable, older.Unreadable, err)
}

// IsField reports whether an item of an RDB file has the definitions.
func IsField(it rdb.Item) bool { return it.Kind == rdb.ItemAux && string(it.Name) == catalog.AuxName }

// Add adds the definitions of a field. exported is the tenant whose databases 0 to 15 the file has, or 0.
func (s *Saved) Add(field rdb.Item, exported slots.Tenant) {
	if s.fromState {
		return
	}
	set, err := catalog.Decode(string(field.Text))
	if err == nil && exported != 0 {
		set, err = set.Renumber(func(db int) (int, bool) { return exported.DB(db), db < slots.TenantDatabases })
	}
	if err == nil {
		set, err = s.Set.With(catalog.Diff(nil, set)...)
	}
	if err != nil {
		s.Unreadable = err
		return
	}
	s.Set = set
}

// IsValkeyRecord reports whether an item of an RDB file has the definitions of valkey-search.
func IsValkeyRecord(it rdb.Item) bool {
	return it.Kind == rdb.ItemModuleAux && string(it.Name) == valkey.RecordName
}

// AddValkey adds the definitions of such an item.
func (s *Saved) AddValkey(record rdb.Item) {
	set, skipped := catalog.ReadValkey(record.Text)
	all := Found{Set: s.Set, Unsupported: s.skipped}
	if err := all.Merge(Found{Set: set, Unsupported: skipped, Origin: FromValkey}); err != nil {
		s.Unreadable = err
		return
	}
	s.Set = all.Set
	s.skipped = all.Unsupported
	s.Origin = FromValkey
}

// AddUnnamed notes why an index is missing that no file describes.
func (s *Saved) AddUnnamed(reason string) {
	s.skipped = append(s.skipped, catalog.Skipped{Reason: reason})
}

// Missing describes the indexes of another server that Set lacks, as Found.Missing does.
func (s *Saved) Missing(copied func(db int) (int, bool)) []string {
	return describeSkipped(s.skipped, copied)
}

// Export encodes a field with only one tenant's definitions, in the databases 0 to 15. It is nil if there are none.
func Export(field rdb.Item, tenant slots.Tenant) ([]byte, error) {
	all, err := catalog.Decode(string(field.Text))
	if err != nil {
		return nil, err
	}
	own, err := all.Renumber(func(db int) (int, bool) { return slots.ShownDB(db), slots.TenantOf(db) == tenant })
	if own == nil {
		return nil, err
	}
	return dumpconv.AppendAux(nil, catalog.AuxName, own.Encode()), nil
}
