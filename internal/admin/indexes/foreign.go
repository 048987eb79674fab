package indexes

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/valkey"
	"clusternode/resp"
)

// How many databases of Valkey are searched for indexes, depending on whether INFO counts those.
const (
	usualDatabases = 16
	maxDatabases   = 10_000
)

// readForeign reads the indexes of Redis, which are in database 0, or those of Valkey, which can be in any.
func (f *Found) readForeign(c *client.Conn, info string) error {
	list, err := c.Do("FT._LIST") // A managed service may not show its modules in INFO.
	if !f.HasSearch && isRefusal(err) && !strings.HasPrefix(client.ErrorReply(err), "NOPERM") {
		return nil
	}
	if err != nil {
		return err
	}
	f.HasSearch = f.HasSearch || list.Type == '*'
	if err := f.describeAll(c, 0, list); err != nil || !f.HasSearch || f.Origin == FromRedis {
		return err
	}
	// The count can be too high while valkey-search loads a file, so it only ends the search early.
	count, err := strconv.Atoi(client.InfoField(info, "search_number_of_indexes"))
	switch {
	case err == nil:
		return f.readDatabases(c, maxDatabases, count)
	case f.Origin == FromValkey || client.InfoField(info, "valkey_version") != "":
		return f.readDatabases(c, usualDatabases, math.MaxInt)
	}
	return nil
}

// readDatabases reads the databases after 0, until it has found count indexes in all.
func (f *Found) readDatabases(c *client.Conn, databases, count int) error {
	for db := 1; db < databases && len(f.Set.All())+len(f.Unsupported) < count; db++ {
		selected := false
		err := (&topology.Node{Conn: c}).InDatabase(db, func() error {
			selected = true
			list, err := c.Do("FT._LIST")
			if err != nil {
				return err
			}
			return f.describeAll(c, db, list)
		})
		if isLast := !selected && strings.HasPrefix(client.ErrorReply(err), "ERR"); isLast {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// describeAll adds the indexes in a reply of FT._LIST.
func (f *Found) describeAll(c *client.Conn, db int, list resp.Value) error {
	for _, name := range client.ElementTexts(list) {
		edits, err := f.describe(c, db, name)
		switch {
		case isMissing(err): // It has just been dropped.
			continue
		case isRefusal(err):
			f.Unsupported = append(f.Unsupported, catalog.Skipped{DB: db, Name: name, Reason: refusalText(err)})
			continue
		case err != nil:
			return err
		}
		set, err := apply(f.Set, edits)
		if err != nil {
			f.Unsupported = append(f.Unsupported, catalog.Skip(db, name, err))
			continue
		}
		f.Set = set
	}
	return nil
}

// describe returns the commands that create an index, under the names that its server replicates.
func (f *Found) describe(c *client.Conn, db int, name string) ([]catalog.Edit, error) {
	info, err := c.Do("FT.INFO", name)
	if err != nil {
		return nil, err
	}
	if valkey.IsInfo(info) { // That module has neither synonyms nor aliases.
		f.Origin = max(f.Origin, FromValkey)
		return []catalog.Edit{{DB: db, Name: "ft.create", Args: append([]string{name}, valkey.InfoArguments(info)...), Foreign: true}}, nil
	}
	f.Origin = FromRedis
	synonyms, _, errSynonyms := optional(c, "FT.SYNDUMP", name)
	aliases, listed, errAliases := optional(c, "FT.ALIASLIST", name)
	f.AliasesUnknown = f.AliasesUnknown || !listed

	edits := []catalog.Edit{{DB: db, Name: "ft._createifnx", Args: append([]string{name}, createArguments(info)...), Foreign: true}}
	groups := map[string][]string{}
	for term, ids := range properties(synonyms) {
		for _, id := range client.ElementTexts(ids) {
			groups[id] = append(groups[id], term)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		edits = append(edits, catalog.Edit{DB: db, Name: "ft.synupdate", Args: append([]string{name, id, "SKIPINITIALSCAN"}, groups[id]...)})
	}
	for _, alias := range client.ElementTexts(aliases) {
		edits = append(edits, catalog.Edit{DB: db, Name: "ft.aliasupdate", Args: []string{alias, name}})
	}
	return edits, cmp.Or(errSynonyms, errAliases)
}

// optional runs a command that the server may not have.
func optional(c *client.Conn, args ...string) (reply resp.Value, known bool, err error) {
	reply, err = c.Do(args...)
	if strings.HasPrefix(client.ErrorReply(err), "ERR unknown command") {
		return resp.Value{}, false, nil
	}
	return reply, true, err
}

// isMissing recognizes the replies of several versions for an index that does not exist.
func isMissing(err error) bool {
	reply := strings.ToLower(client.ErrorReply(err))
	return strings.Contains(reply, "no such index") || strings.Contains(reply, "unknown index") || strings.Contains(reply, "not found")
}

func apply(set *catalog.Set, edits []catalog.Edit) (*catalog.Set, error) {
	for _, e := range edits {
		p, err := e.Plan(set)
		if err != nil {
			return nil, err
		}
		if set, err = set.With(p.Changes...); err != nil {
			return nil, err
		}
	}
	return set, nil
}
