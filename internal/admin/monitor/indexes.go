package monitor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/internal/search/catalog"
	"clusternode/resp"
	"clusternode/slots"
)

const (
	// Each FT.INFO asks all shards, so one reading covers at most maxIndexes, and starts none after indexesLimit.
	maxIndexes   = 200
	indexesLimit = 10 * time.Second
	// infoLimit exceeds the time for which FT.INFO waits for a shard.
	infoLimit     = 20 * time.Second
	maxPrefixes   = 8
	maxIndexField = 256 // bytes
)

// indexName identifies an index by the real number of its database.
type indexName struct {
	db   int
	name string
}

// Indexes describes the search indexes as the user of source. Without admin, it reads only those of database 0, and
// leaves out their prefixes.
func Indexes(ctx context.Context, source overview.Source, admin bool) (*overview.Indexes, error) {
	addr, _ := source.Entry()
	c, disconnect, err := connect(ctx, addr, source, nil)
	if err != nil {
		return nil, err
	}
	defer disconnect()
	result := &overview.Indexes{Indexes: []overview.Index{}, Notes: []string{}}
	list := listAllIndexes
	if !admin {
		list = listOwnIndexes
		result.Notes = append(result.Notes, "Key prefixes, and the indexes of other databases and of tenants, need @admin.")
	}
	names, err := list(c)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(names, func(a, b indexName) int { return cmp.Or(cmp.Compare(a.db, b.db), cmp.Compare(a.name, b.name)) })
	tenants := tenantNames(c, names)
	began := time.Now()
	for i, n := range names {
		if i == maxIndexes || time.Since(began) > indexesLimit {
			result.Notes = append(result.Notes, fmt.Sprintf("Only %d of %d indexes were read. FT.INFO describes the others.", i, len(names)))
			break
		}
		index, err := readIndex(c, n)
		if err != nil {
			return nil, err
		}
		if number := slots.TenantOf(n.db); number != 0 {
			index.Tenant = cmp.Or(tenants[number], strconv.Itoa(int(number)))
		}
		if !admin {
			index.Prefixes = nil
		}
		result.Indexes = append(result.Indexes, index)
	}
	return result, nil
}

func listAllIndexes(c *client.Conn) (names []indexName, err error) {
	saved, err := c.Text("FT._DUMP")
	if err != nil {
		return nil, err
	}
	set, err := catalog.Decode(saved)
	if err != nil {
		return nil, err
	}
	for _, x := range set.All() {
		names = append(names, indexName{x.DB, x.Name})
	}
	return names, nil
}

func listOwnIndexes(c *client.Conn) (names []indexName, err error) {
	reply, err := c.Do("FT._LIST")
	for _, name := range reply.Elems {
		names = append(names, indexName{name: name.Str})
	}
	return names, err
}

// tenantNames returns no names if the user may not read them.
func tenantNames(c *client.Conn, indexes []indexName) map[slots.Tenant]string {
	names := map[slots.Tenant]string{}
	if !slices.ContainsFunc(indexes, func(n indexName) bool { return slots.TenantOf(n.db) != 0 }) {
		return names
	}
	info, _ := c.Text("INFO", "tenants")
	v := topology.View{Nodes: []*topology.Node{{Conn: c}}}
	for _, t := range v.SumTenants(func(*topology.Node) string { return info }) {
		names[slots.Tenant(t.Number)] = t.Name
	}
	return names
}

// readIndex returns an error only if the connection has failed.
func readIndex(c *client.Conn, n indexName) (overview.Index, error) {
	index := overview.Index{Name: shortText(n.name), DB: slots.ShownDB(n.db)}
	var info resp.Value
	var err error
	if n.db != 0 { // the databases are read in ascending order
		_, err = c.Do("SELECT", strconv.Itoa(n.db))
	}
	if err == nil {
		info, err = c.DoWithin(infoLimit, "FT.INFO", n.name)
	}
	if refusal := client.ErrorReply(err); refusal != "" {
		index.Error = shortText(refusal)
		return index, nil
	}
	number := func(name string) float64 {
		value, err := strconv.ParseFloat(property(info, name).Str, 64)
		if err != nil || !(value >= 0 && value < 1<<53) { // JSON has no NaN
			return 0
		}
		return value
	}
	definition := property(info, "index_definition")
	index.KeyType = shortText(property(definition, "key_type").Str)
	prefixes := property(definition, "prefixes").Elems
	for _, prefix := range prefixes[:min(len(prefixes), maxPrefixes)] {
		index.Prefixes = append(index.Prefixes, shortText(prefix.Str)+"*")
	}
	if more := len(prefixes) - maxPrefixes; more > 0 {
		index.Prefixes = append(index.Prefixes, fmt.Sprintf("(%d more)", more))
	}
	index.Fields = len(property(info, "attributes").Elems)
	index.Documents = int64(number("num_docs"))
	index.Memory = int64(number("total_index_memory_sz_mb") * (1 << 20))
	index.Failures = int64(number("hash_indexing_failures"))
	index.Building = number("indexing") != 0
	index.Progress = number("percent_indexed")
	index.Paused = strings.HasPrefix(property(property(info, "Index Errors"), "background indexing status").Str, "OOM")
	return index, err
}

// property returns a value of a flat list of names and values, or the zero Value.
func property(list resp.Value, name string) resp.Value {
	for i := 1; i < len(list.Elems); i += 2 {
		if list.Elems[i-1].Str == name {
			return list.Elems[i]
		}
	}
	return resp.Value{}
}

func shortText(text string) string {
	if len(text) > maxIndexField {
		text = text[:maxIndexField] + "..."
	}
	return safetext.Line(text)
}
