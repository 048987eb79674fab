package replay

import (
	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/search/catalog"
)

// indexChanges are the stream's changes of search indexes. They are applied to the definitions of the
// base, which is read later. A cluster has its definitions in the shared state instead.
type indexChanges struct {
	base    string // the AUX field
	flushed bool   // by FLUSHALL, so that only later steps count
	steps   []indexStep
}

// indexStep is a message of package catalog or, if that is empty, a FLUSHDB.
type indexStep struct {
	message string
	db      int
}

// appendAux appends the AUX field with the resulting definitions, if there are any.
func (c *indexChanges) appendAux(file []byte) []byte {
	steps := c.steps
	if c.base != "" && !c.flushed {
		steps = append([]indexStep{{message: c.base}}, steps...)
	}
	var set *catalog.Set
	for _, step := range steps {
		var err error
		if step.message == "" {
			set = set.Without(func(db int) bool { return db == step.db })
		} else if set, err = set.Apply(step.message); err != nil {
			return dumpconv.AppendAux(file, catalog.AuxName, step.message) // The restore reports it, after the keys.
		}
	}
	if set == nil {
		return file
	}
	return dumpconv.AppendAux(file, catalog.AuxName, set.Encode())
}
