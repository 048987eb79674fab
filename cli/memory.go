package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/memusage"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

var memorySubcommand = subcommand{
	name: "memory", args: "HOST:PORT", least: 1, most: 2,
	summary: "Show what uses the memory, by tenant, type and key prefix",
	description: `Divides the used_memory of the primaries into keys, indexes, buffers and
overhead, and the keys by tenant, database, type and prefix. It also lists the
largest keys and the share of the memory without a TTL. In a prefix, * replaces
an ID. It needs a user with @admin, and changes no key's LRU or LFU data.

The prefixes are estimated from a sample. The other numbers are measured, except
on large Redis, Valkey and 0.4.0 nodes, which are sampled at random. The output
says which applies.

It also shows what value-compression saves. Where that is off, it estimates the
saving from a sample of the values, if the user may read them.

If a primary is down, its most recent synchronized replica is read. The exit
status is 1 if the keys of a shard are missing.`,
	example: "clusternode cluster memory 7000\n" +
		"clusternode cluster memory 7000 --tenant jobs --count 50",
	options: []string{"tenant", "count"},
	means:   map[string][2]string{"count": {"N", "show up to N rows in each table (default 20, and 10 keys)"}},
	run:     inspecting(runMemory),
}

const memoryRows = 20

func runMemory(s *inspection) (any, error) {
	if s.o.count > memusage.MaxRows {
		return nil, topology.Usagef("--count must be at most %d", memusage.MaxRows)
	}
	v, err := s.LookPastRefusal(s.addr)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	options := memusage.Options{Tenant: s.o.scope.Tenant, Rows: s.o.count, ReadValues: true}
	result, err := memusage.Analyze(s.Ctx, v.View, options)
	if err != nil {
		return nil, err
	}
	p := memoryPrinter{Result: result, out: s.out, tenant: s.o.scope.Tenant, rows: cmp.Or(s.o.count, memoryRows)}
	p.print()
	if !result.Complete {
		return result, errors.New("the result is incomplete, because the keys of some shards are missing")
	}
	return result, nil
}

type memoryPrinter struct {
	*memusage.Result
	out    *printer
	tenant string // the selected one
	rows   int
}

func (p memoryPrinter) print() {
	p.printParts()
	if p.tenant == "" {
		p.printNodes()
	}
	if p.Total.Keys == 0 {
		p.out.sayf("\nNo keys were found.")
	} else {
		p.printKeys()
		printCompression(p.out, p.Compression, p.Total.Bytes, "See docs/data/compression.md.")
	}
	for _, note := range p.Notes {
		p.out.warning(note)
	}
}

func (p memoryPrinter) table(head string, rows [][]string) {
	p.out.verbatim("")
	p.out.table(head, rows)
}

func (p memoryPrinter) printParts() {
	subject := "Tenant " + p.tenant + " uses"
	switch {
	case !p.Complete:
		subject = "In the shards that could be read, " + cmp.Or(p.tenant, "the cluster") + " uses"
	case p.tenant == "":
		subject = "The cluster uses"
	case p.tenant == topology.NoTenant:
		subject = "The databases of no tenant use"
	}
	p.out.sayf("%s %s, not counting replicas.", subject, topology.FormatBytes(p.UsedMemory))
	var rows [][]string
	for _, part := range p.Parts {
		rows = append(rows, []string{string(part.Name), topology.FormatBytes(part.Bytes), percentOf(part.Bytes, p.UsedMemory)})
	}
	p.table("USE MEMORY SHARE", rows)
}

func (p memoryPrinter) printNodes() {
	nodes := slices.Clone(p.Nodes)
	slices.SortStableFunc(nodes, func(a, b memusage.Node) int { return cmp.Compare(b.UsedMemory, a.UsedMemory) })
	var rows [][]string
	for _, n := range nodes[:min(len(nodes), p.rows)] {
		row := []string{n.Addr, n.Role, topology.FormatBytes(n.UsedMemory), topology.FormatBytes(n.RSS), "-"}
		switch {
		case n.UsedMemory == 0:
			row = []string{n.Addr, n.Role, "?", "?", "?"}
		case n.MaxMemory > 0:
			row[len(row)-1] = topology.FormatBytes(n.MaxMemory)
		}
		rows = append(rows, row)
	}
	p.table("NODE ROLE USED RSS MAXMEMORY", rows)
	p.printOmitted(len(nodes), "smaller node")
}

func (p memoryPrinter) printOmitted(total int, what string) {
	if total > p.rows {
		p.out.sayf("Not shown: %s. Use --count or --json.", errtext.Count(total-p.rows, what))
	}
}

func (p memoryPrinter) printKeys() {
	p.out.sayf("\nKeys: %d, with %s. Without a TTL: %s of the memory, %s of the keys.", p.Total.Keys,
		topology.FormatBytes(p.Total.Bytes), percentOf(p.Total.BytesWithoutTTL, p.Total.Bytes), percentOf(p.Total.KeysWithoutTTL, p.Total.Keys))
	place := p.placeColumns()
	if place.tenant {
		p.printGroups("TENANT", p.Tenants, placeColumns{})
	}
	if place.db {
		p.printGroups("DB", p.Databases, placeColumns{tenant: place.tenant})
	}
	p.printGroups("TYPE", p.Types, placeColumns{})
	p.printPrefixes(place)
	p.printLargest(place)
	sample := fmt.Sprintf("a sample of %s", errtext.Count(int(p.SampledKeys), "key"))
	switch {
	case !p.Exact:
		p.out.sayf("\nThe numbers of keys and their memory are estimated from %s. The largest keys are those of the sample, and there may be larger ones.", sample)
	case p.SampledKeys < p.Total.Keys:
		p.out.sayf("\nThe prefixes are estimated from %s, weighted by size. The other numbers and the largest keys come from all keys.", sample)
	default:
		p.out.sayf("\nThe sample has all keys.")
	}
}

// placeColumns says whether a table needs the columns TENANT and DB.
type placeColumns struct{ tenant, db bool }

func (p memoryPrinter) placeColumns() (place placeColumns) {
	for _, g := range p.Databases {
		place.tenant = place.tenant || p.tenant == "" && g.Tenant != topology.NoTenant
		place.db = place.db || *g.DB != 0
	}
	return place
}

func (c placeColumns) cells(tenant, db string) (cells []string) {
	if c.tenant {
		cells = append(cells, tenant)
	}
	if c.db {
		cells = append(cells, db)
	}
	return cells
}

func (c placeColumns) head() string { return strings.Join(c.cells("TENANT", "DB"), " ") }

const usageHead = " MEMORY SHARE KEYS NO-TTL "

func (p memoryPrinter) usageCells(u memusage.Usage) []string {
	return []string{topology.FormatBytes(u.Bytes), percentOf(u.Bytes, p.Total.Bytes), strconv.FormatInt(u.Keys, 10), percentOf(u.BytesWithoutTTL, u.Bytes)}
}

func (p memoryPrinter) printGroups(title string, groups []memusage.Group, place placeColumns) {
	var rows [][]string
	for _, g := range groups[:min(len(groups), p.rows)] {
		rows = append(rows, slices.Concat(place.cells(g.Tenant, ""), []string{g.Name}, p.usageCells(g.Usage)))
	}
	p.table(place.head()+" "+title+usageHead, rows)
	p.printOmitted(len(groups), "smaller row")
}

func (p memoryPrinter) printPrefixes(place placeColumns) {
	var rows [][]string
	for _, g := range p.Prefixes {
		name := g.Name
		if name == "*" {
			name = "(no common prefix)"
		}
		rows = append(rows, slices.Concat(p.usageCells(g.Usage), place.cells(g.Tenant, strconv.Itoa(*g.DB)), []string{name}))
	}
	if p.OtherPrefixes.Bytes > 0 {
		rows = append(rows, slices.Concat(p.usageCells(p.OtherPrefixes), place.cells("-", "-"), []string{"(other prefixes)"}))
	}
	p.table(usageHead+place.head()+" PREFIX", rows)
}

func (p memoryPrinter) printLargest(place placeColumns) {
	var rows [][]string
	for _, key := range p.Largest {
		ttl := "no"
		if key.HasTTL {
			ttl = "yes"
		}
		cells := []string{topology.FormatBytes(key.Bytes), key.Type, ttl, key.Node}
		rows = append(rows, slices.Concat(cells, place.cells(key.Tenant, strconv.Itoa(key.DB)), []string{cmp.Or(key.Name, `""`)}))
	}
	title := " LARGEST-KEYS"
	if !p.Exact {
		title = " LARGEST-SAMPLED-KEYS"
	}
	p.table("MEMORY TYPE TTL NODE "+place.head()+title, rows)
}

// percentOf never rounds a part to none or all of the total.
func percentOf(part, total int64) string {
	percent := 100 * float64(part) / float64(max(total, 1))
	switch {
	case part > 0 && percent < 1:
		return "<1%"
	case part < total && percent > 99:
		return ">99%"
	}
	return fmt.Sprintf("%.0f%%", percent)
}
