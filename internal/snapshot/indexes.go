package snapshot

import (
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/valkey"
	"clusternode/rdb"
)

// Indexes are the definitions of a node's search indexes, as a message of package search/catalog.
// Saved, LiveBytes and Loaded are called under the gate.
type Indexes interface {
	Saved() string
	// LiveBytes is a low estimate of the memory that a new build of the indexes would take.
	LiveBytes() int64
	// Loaded replaces the definitions, or with merge adds to them.
	Loaded(saved string, merge bool)
	// NoteSkipped counts definitions of another server that were not loaded.
	NoteSkipped(count int)
}

// indexMemoryAux is the AUX field with Indexes.LiveBytes, by which a replica judges whether the data fits.
const indexMemoryAux = "clusternode-index-mem"

// noIndexes stands in until KeepIndexes is called.
type noIndexes struct{}

func (noIndexes) Saved() string       { return "" }
func (noIndexes) LiveBytes() int64    { return 0 }
func (noIndexes) Loaded(string, bool) {}
func (noIndexes) NoteSkipped(int)     {}

// KeepIndexes makes the definitions part of each snapshot. Call it before anything is saved or loaded.
func (s *Service) KeepIndexes(indexes Indexes) { s.indexes = indexes }

// SetIndexes replaces the definitions with LoadResult.Indexes, or with none. The caller holds the gate.
func (s *Service) SetIndexes(saved string) { s.indexes.Loaded(saved, false) }

// moduleRecord takes the indexes of valkey-search, and reports what is skipped. The keys are complete without it.
func (l *loader) moduleRecord(it rdb.Item) {
	switch {
	case it.Empty:
		l.s.log.Warning("Skipped an AUX record of the module '%s', which holds no data", it.Name)
	case string(it.Name) == valkey.RecordName:
		set, skipped := catalog.ReadValkey(it.Text)
		l.res.Indexes = set.Encode()
		for _, s := range skipped {
			l.s.log.Warning("Skipped the search index %s. All keys are loaded. Create the index again with FT.CREATE", s)
		}
		l.s.indexes.NoteSkipped(len(skipped))
		if l.s.cfg.Bool("cluster-enabled") { // A cluster ignores the indexes in files, and logs each.
			l.s.indexes.NoteSkipped(len(set.All()))
		}
	default:
		l.s.log.Warning("Skipped the search indexes or dictionaries of Redis ('%s'). All keys are loaded. Create the indexes again with FT.CREATE", it.Name)
		l.s.indexes.NoteSkipped(1)
	}
}
