package plan

import (
	"reflect"
	"slices"

	"clusternode/internal/search/index"
	"clusternode/internal/search/query"
	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
)

// UsesOnly reports whether a command reads no field of the index except the first ones. It can then be
// answered while FT.ALTER is adding the others.
func (c Command) UsesOnly(def *schema.Definition, fields int) bool {
	if fields >= len(def.Fields) {
		return true
	}
	older := *def
	older.Fields = def.Fields[:fields]
	p, err := New(c, def)
	if err != nil {
		return true // it fails without waiting
	}
	before, err := New(c, &older)
	if err != nil || p.Kind == request.KindTagValues && p.TagField >= fields {
		return false
	}
	readsNewColumn := slices.ContainsFunc(p.Columns, func(c Column) bool { return c.Origin == Indexed && c.Index >= fields })
	addsText := def.HasTextFrom(fields)
	return !readsNewColumn && slices.EqualFunc(p.Selections, before.Selections, func(a, b Selection) bool {
		sortsByNewField := a.Sort.By == index.ByField && a.Sort.Index >= fields
		readsNewText := addsText && searchesAllText(a.Query)
		return !sortsByNewField && !readsNewText && reflect.DeepEqual(a.Query, b.Query)
	})
}

// searchesAllText reports whether a query has a term that is not restricted to fields.
func searchesAllText(q *query.Query) (found bool) {
	query.Walk(q.Root, func(n query.Node) {
		switch n := n.(type) {
		case *query.Term:
			found = found || n.Fields == nil
		case *query.Gram:
			found = found || n.Fields == nil
		case *query.Expansion:
			found = found || n.Fields == nil
		}
	})
	return found
}
