package snapshot

// Indexes are the definitions of a node's search indexes, as a message of package search/catalog.
// Both methods are called under the gate.
type Indexes interface {
	Saved() string
	// Loaded replaces the definitions, or with merge adds to them.
	Loaded(saved string, merge bool)
}

// noIndexes stands in until KeepIndexes is called.
type noIndexes struct{}

func (noIndexes) Saved() string       { return "" }
func (noIndexes) Loaded(string, bool) {}

// KeepIndexes makes the definitions part of each snapshot. Call it before anything is saved or loaded.
func (s *Service) KeepIndexes(indexes Indexes) { s.indexes = indexes }

// SetIndexes replaces the definitions with LoadResult.Indexes, or with none. The caller holds the gate.
func (s *Service) SetIndexes(saved string) { s.indexes.Loaded(saved, false) }
