package indexes

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/search/catalog"
)

// Origin is the kind of server that definitions come from. A higher one reports less of them.
type Origin uint8

// The origins.
const (
	FromClusternode Origin = iota
	FromValkey             // without the order of the fields and SORTABLE
	FromRedis              // perhaps without EF_RUNTIME, EPSILON and PHONETIC
)

// Found are the indexes of a server or cluster.
type Found struct {
	Set *catalog.Set
	// Unsupported are the indexes of another server that Set lacks.
	Unsupported []catalog.Skipped
	// HasSearch is false for a server without the FT commands.
	HasSearch bool
	// Foreign means that the server is not clusternode.
	Foreign bool
	// Origin is that of the definitions in Set.
	Origin Origin
	// AliasesUnknown means that it has indexes, but cannot list their aliases.
	AliasesUnknown bool
}

// Read returns the indexes of all databases. The connection must have selected database 0.
// If INFO shows that there are none, the user needs no other permission.
func Read(c *client.Conn) (Found, error) {
	info, err := c.Text("INFO", "server", "modules", "search")
	if strings.HasPrefix(client.ErrorReply(err), "ERR") { // Before Redis 7.0, INFO takes one section.
		info, err = c.Text("INFO", "everything")
	}
	f := Found{HasSearch: strings.Contains(info, "module:name=search"), Foreign: client.InfoField(info, "clusternode_version") == ""}
	isEmpty := client.InfoField(info, "search_number_of_indexes") == "0" && client.InfoField(info, "search_dictionaries") == ""
	switch {
	case err != nil || isEmpty:
		return f, err
	case f.Foreign:
		err = f.readForeign(c, info)
	case f.HasSearch:
		f.Set, err = dump(c)
	}
	if err != nil {
		return f, fmt.Errorf("cannot read the search indexes: %w", err)
	}
	return f, nil
}

// ReadOrSkip is Read for a tool that can copy keys without their indexes. If the server refuses to list those, they
// become one entry of Unsupported, and listed is false.
func ReadOrSkip(c *client.Conn) (f Found, listed bool, err error) {
	f, err = Read(c)
	if isRefusal(err) {
		f.Unsupported = append(f.Unsupported, catalog.Skipped{Reason: "the source cannot list its indexes: " + refusalText(err)})
		return f, false, nil
	}
	return f, true, err
}

// isRefusal reports whether err is an error reply that a new attempt would get again.
func isRefusal(err error) bool {
	reply := client.ErrorReply(err)
	return reply != "" && !client.IsTransientReply(reply) && !client.IsTemporaryReply(reply)
}

// refusalText returns an error reply without the advice, which is about the options of the target.
func refusalText(err error) string {
	text, _, _ := strings.Cut(client.ErrorReply(err), "; ")
	return strings.TrimPrefix(text, "ERR ")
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

// Reason says why an index is in Unsupported, or returns "".
func (f *Found) Reason(db int, name string) string {
	for _, s := range f.Unsupported {
		if s.DB == db && s.Name == name {
			return s.Reason
		}
	}
	return ""
}

// Missing describes the entries of Unsupported that may be in a database for which copied reports true.
func (f *Found) Missing(copied func(db int) (int, bool)) []string {
	return describeSkipped(f.Unsupported, copied)
}

// MissingError returns the error of a tool that cannot copy the described indexes, or nil if there are none.
func MissingError(missing []string) error {
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("cannot copy the search index %s. To copy the keys all the same, add --allow-missing-indexes, "+
		"and create what you need on the target with FT.CREATE", strings.Join(missing, ", "))
}

// Caveats are warnings about what the server cannot report of the indexes in database 0.
func (f *Found) Caveats() (texts []string) {
	if f.AliasesUnknown {
		texts = append(texts, "The source cannot list the aliases of its search indexes. If it has any, add them on the target with FT.ALIASADD.")
	}
	if f.Origin == FromRedis && f.Set != nil {
		texts = append(texts,
			"Search indexes are copied as FT.INFO shows them, which may omit EF_RUNTIME, EPSILON, PHONETIC and TEMPORARY.",
			"The source cannot list its dictionaries for spell checking. If it has any, copy them with FT.DICTDUMP and FT.DICTADD.")
	}
	return texts
}

func describeSkipped(all []catalog.Skipped, copied func(db int) (int, bool)) (texts []string) {
	for _, s := range all {
		_, wanted := copied(s.DB)
		if wanted || s.Name == "" {
			texts = append(texts, s.String())
		}
	}
	slices.Sort(texts)
	return slices.Compact(texts)
}

// Merge adds the indexes of another shard. Without a coordinator, each shard of Redis or Valkey has its own.
func (f *Found) Merge(other Found) error {
	f.Foreign = f.Foreign || other.Foreign
	f.HasSearch = f.HasSearch || other.HasSearch
	f.AliasesUnknown = f.AliasesUnknown || other.AliasesUnknown
	f.Origin = max(f.Origin, other.Origin)
	f.Unsupported = append(f.Unsupported, other.Unsupported...)
	for _, x := range other.Set.All() {
		known := f.Set.Get(x.DB, x.Name)
		if known != nil && !SameSchema(known, x, f.Origin) {
			f.Unsupported = append(f.Unsupported, catalog.Skipped{DB: x.DB, Name: x.Name, Reason: "the shards of the source have different definitions"})
		}
	}
	if f.Set == nil {
		f.Set = other.Set
		return nil
	}
	var err error
	f.Set, err = other.Set.With(catalog.Diff(nil, f.Set)...)
	return err
}
