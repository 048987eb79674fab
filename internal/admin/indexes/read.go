package indexes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/search/catalog"
	"clusternode/resp"
)

// Found are the indexes of a server or cluster.
type Found struct {
	Set *catalog.Set
	// Unsupported has the reason, by name, for each index of Redis that Set lacks. They are in database 0.
	Unsupported map[string]string
	// HasSearch is false for a server without the FT commands.
	HasSearch bool
	// Foreign means that the server is not clusternode, so that EF_RUNTIME and EPSILON may be unknown.
	Foreign bool
	// AliasesUnknown means that it has indexes, but cannot list their aliases.
	AliasesUnknown bool
}

// Read returns the indexes of all databases. The connection must have selected database 0.
// A server without indexes gets only INFO, so that the user needs no other permission.
func Read(c *client.Conn) (Found, error) {
	info, err := c.Text("INFO", "server", "modules", "search")
	f := Found{HasSearch: strings.Contains(info, "module:name=search"), Foreign: client.InfoField(info, "clusternode_version") == ""}
	isEmpty := client.InfoField(info, "search_number_of_indexes") == "0" && client.InfoField(info, "search_dictionaries") == ""
	if err != nil || !f.HasSearch || isEmpty {
		return f, err
	}
	if f.Foreign {
		err = f.readForeign(c)
	} else {
		f.Set, err = dump(c)
	}
	if err != nil {
		return f, fmt.Errorf("cannot read the search indexes: %w", err)
	}
	return f, nil
}

func dump(c *client.Conn) (*catalog.Set, error) {
	saved, err := c.Text("FT._DUMP")
	if err != nil {
		return nil, err
	}
	set, err := catalog.Decode(saved)
	if invalid := set.Invalid(); len(invalid) > 0 {
		return nil, fmt.Errorf("this release cannot use %s", invalid[0])
	}
	return set, err
}

func (f *Found) readForeign(c *client.Conn) error {
	list, err := c.Do("FT._LIST")
	if err != nil {
		return err
	}
	f.Unsupported = map[string]string{}
	for _, name := range client.ElementTexts(list) {
		edits, err := f.describe(c, name)
		if isMissing(err) { // It has just been dropped.
			continue
		} else if err != nil {
			return err
		}
		if set, err := apply(f.Set, edits); err != nil {
			f.Unsupported[name] = strings.TrimPrefix(err.Error(), "ERR ")
		} else {
			f.Set = set
		}
	}
	return nil
}

// describe returns the commands that create an index of Redis.
func (f *Found) describe(c *client.Conn, name string) ([]catalog.Edit, error) {
	info, err := c.Do("FT.INFO", name)
	if err != nil {
		return nil, err
	}
	synonyms, _, errSynonyms := optional(c, "FT.SYNDUMP", name)
	aliases, listed, errAliases := optional(c, "FT.ALIASLIST", name)
	f.AliasesUnknown = f.AliasesUnknown || !listed

	edits := []catalog.Edit{{Name: "ft.create", Args: append([]string{name}, createArguments(info)...), Foreign: true}}
	groups := map[string][]string{}
	for term, ids := range properties(synonyms) {
		for _, id := range client.ElementTexts(ids) {
			groups[id] = append(groups[id], term)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		edits = append(edits, catalog.Edit{Name: "ft.synupdate", Args: append([]string{name, id, "SKIPINITIALSCAN"}, groups[id]...)})
	}
	for _, alias := range client.ElementTexts(aliases) {
		edits = append(edits, catalog.Edit{Name: "ft.aliasupdate", Args: []string{alias, name}})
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
