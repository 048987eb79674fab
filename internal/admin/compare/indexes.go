package compare

import (
	"fmt"
	"maps"
	"slices"

	"clusternode/internal/admin/indexes"
)

// readIndexes also lists the databases that have indexes but no keys. Database 0 must be selected.
func (side *compareSide) readIndexes() (err error) {
	side.indexes, err = indexes.Read(side.shards[0].Conn)
	for _, x := range side.indexes.Set.All() {
		side.keys[x.DB] += 0
	}
	for _, s := range side.indexes.Unsupported {
		side.keys[s.DB] += 0
	}
	for _, d := range side.indexes.Set.Dictionaries() {
		side.keys[d.DB] += 0
	}
	return err
}

// indexNames returns the names of a database's search indexes.
func (side *compareSide) indexNames(db int) (names []string) {
	for _, s := range side.indexes.Unsupported {
		if s.DB == db {
			names = append(names, s.Name)
		}
	}
	for _, x := range side.indexes.Set.All() {
		if x.DB == db {
			names = append(names, x.Name)
		}
	}
	return names
}

// compareIndexes compares the definitions of the current databases, as they were at the start.
func (c *comparison) compareIndexes() {
	from, to := c.source.indexNames(c.db.source), c.target.indexNames(c.db.target)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(from, to)))) {
		d := Difference{Kind: DiffersIndex, Tenant: c.db.tenant, DB: new(c.db.shown), Index: name}
		switch {
		case !slices.Contains(to, name):
			d.Detail = "missing on the target"
		case !slices.Contains(from, name):
			d.Detail = "only on the target"
		default:
			d.Detail = c.indexDifference(name)
		}
		if d.Detail != "" {
			c.report(d, fmt.Sprintf("db %d search index %q", c.db.shown, name))
		}
	}
	if !c.source.indexes.Foreign && !c.target.indexes.Foreign { // Redis cannot list its dictionaries
		c.compareDictionaries()
	}
}

func (side *compareSide) dictionaryNames(db int) (names []string) {
	for _, d := range side.indexes.Set.Dictionaries() {
		if d.DB == db {
			names = append(names, d.Name)
		}
	}
	return names
}

func (c *comparison) compareDictionaries() {
	names := slices.Concat(c.source.dictionaryNames(c.db.source), c.target.dictionaryNames(c.db.target))
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if !c.source.indexes.Set.Dictionary(c.db.source, name).Equal(c.target.indexes.Set.Dictionary(c.db.target, name)) {
			d := Difference{Kind: DiffersIndex, Tenant: c.db.tenant, DB: new(c.db.shown), Index: name, Detail: "the words differ; see FT.DICTDUMP"}
			c.report(d, fmt.Sprintf("db %d search dictionary %q", c.db.shown, name))
		}
	}
}

// indexDifference describes how an index that both sides have differs, or returns "".
func (c *comparison) indexDifference(name string) string {
	source, target := c.source.indexes, c.target.indexes
	a, b := source.Set.Get(c.db.source, name), target.Set.Get(c.db.target, name)
	switch {
	case a == nil:
		return "cannot be compared: " + source.Reason(c.db.source, name)
	case b == nil:
		return "cannot be compared: " + target.Reason(c.db.target, name)
	case !indexes.SameSchema(a, b, max(source.Origin, target.Origin)):
		return "the definitions differ; see FT.INFO"
	case !maps.EqualFunc(a.Synonyms, b.Synonyms, slices.Equal):
		return "the synonyms differ; see FT.SYNDUMP"
	case source.AliasesUnknown || target.AliasesUnknown:
	case !slices.Equal(source.Set.Aliases(a), target.Set.Aliases(b)):
		return "the aliases differ; see FT.ALIASLIST"
	}
	return ""
}
