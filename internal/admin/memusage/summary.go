package memusage

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
	"clusternode/metrics"
	"clusternode/slots"
)

// sum is a Usage before rounding.
type sum struct{ all, withoutTTL amount }

func (s sum) plus(of class, a amount) sum {
	s.all = s.all.plus(a)
	if !of.volatile {
		s.withoutTTL = s.withoutTTL.plus(a)
	}
	return s
}

func (s sum) usage() Usage {
	round := func(f float64) int64 { return int64(math.Round(f)) }
	return Usage{round(s.all.keys), round(s.all.bytes), round(s.withoutTTL.keys), round(s.withoutTTL.bytes)}
}

func (u Usage) minus(v Usage) Usage {
	return Usage{
		max(u.Keys-v.Keys, 0), max(u.Bytes-v.Bytes, 0),
		max(u.KeysWithoutTTL-v.KeysWithoutTTL, 0), max(u.BytesWithoutTTL-v.BytesWithoutTTL, 0),
	}
}

// row identifies a Group.
type row struct {
	name string
	db   int // the real number, or anyDB
}

const anyDB = -1

type breakdown map[row]sum

func (b breakdown) add(r row, of class, a amount) { b[r] = b[r].plus(of, a) }

// groups returns the rows, the largest first.
func (b breakdown) groups(names tenantNames) []Group {
	groups := []Group{}
	for r, s := range b {
		g := Group{Name: safetext.Line(r.name), Usage: s.usage()}
		if r.db != anyDB {
			g.Tenant = names.of(r.db)
			g.DB = new(slots.ShownDB(r.db))
		}
		groups = append(groups, g)
	}
	slices.SortFunc(groups, func(a, b Group) int {
		order := cmp.Or(cmp.Compare(b.Bytes, a.Bytes), strings.Compare(a.Tenant, b.Tenant), strings.Compare(a.Name, b.Name))
		if order == 0 && a.DB != nil {
			return cmp.Compare(*a.DB, *b.DB)
		}
		return order
	})
	return groups
}

func summarize(surveys []*survey, names tenantNames, o Options) *Result {
	r := &Result{Notes: []string{}}
	var analyzed []*survey
	var estimated []string
	skipped := false
	all := parts{}
	for _, s := range surveys {
		node := s.describe()
		if s.analyzed {
			analyzed = append(analyzed, s)
			node.Parts = s.divide(o.Tenant).list()
		}
		if s.analyzed && s.estimated {
			estimated = append(estimated, node.Addr)
		}
		if s.analyzed && s.skipped > 0 {
			skipped = true
			r.Notes = append(r.Notes, fmt.Sprintf("%s of %s could not be measured, because the node does not serve their slots. "+
				"If slots are migrating, run the command again afterwards.", errtext.Count(s.skipped, "key"), node.Addr))
		}
		if s.grew {
			r.Notes = append(r.Notes, "The data of "+node.Addr+" grew during the analysis. Its totals are scaled down to its earlier used_memory.")
		}
		for _, p := range node.Parts {
			all[p.Name] += p.Bytes
		}
		r.Nodes = append(r.Nodes, node)
	}
	r.UsedMemory = all.sum()
	r.Parts = all.list()
	r.Exact = len(estimated) == 0 && !skipped
	r.addTotals(analyzed, names)
	r.addPrefixes(analyzed, names, cmp.Or(o.Rows, defaultPrefixes))
	r.addLargest(analyzed, names, cmp.Or(o.Rows, defaultLargest))
	if len(estimated) > 0 {
		r.Notes = append(r.Notes, "These nodes were sampled at random, which can miss rare large keys, because they lack CLUSTER KEYSAMPLE "+
			"(Redis, Valkey, or clusternode 0.4.0 or older): "+strings.Join(estimated, ", ")+".")
	}
	r.noteUnattributed(len(estimated) > 0)
	return r
}

func (s *survey) describe() Node {
	node := Node{
		Addr: s.node.Addr, Role: "primary", Analyzed: s.analyzed, UsedMemory: client.InfoNumber(s.info, "used_memory"),
		MaxMemory: client.InfoNumber(s.info, "maxmemory"), RSS: client.InfoNumber(s.info, "used_memory_rss"),
	}
	switch {
	case s.node.Replica():
		node.Role = "replica"
	case s.node.Witness:
		node.Role = "witness"
	}
	if s.err != nil {
		node.Error = s.err.Error()
	}
	return node
}

func (r *Result) noteUnattributed(sampledRandomly bool) {
	bytes := bytesOf(r.Parts, PartUnattributed)
	if bytes == 0 {
		return
	}
	cause := "They are probably in keys that are being imported or freed, or that were deleted during the analysis."
	if sampledRandomly {
		cause = "They are probably in a few large keys. To find those, scan each primary with redis-cli --memkeys."
	}
	r.Notes = append(r.Notes, fmt.Sprintf("%s of data are not in the keys that were read. %s", metrics.Human(bytes), cause))
}

func (r *Result) addTotals(surveys []*survey, names tenantNames) {
	var total sum
	tenants, databases, types := breakdown{}, breakdown{}, breakdown{}
	for _, s := range surveys {
		for of, a := range s.totals {
			total = total.plus(of, a)
			tenants.add(row{names.of(of.db), anyDB}, of, a)
			databases.add(row{strconv.Itoa(slots.ShownDB(of.db)), of.db}, of, a)
			types.add(row{of.typ, anyDB}, of, a)
		}
	}
	r.Total = total.usage()
	r.Tenants = tenants.groups(names)
	r.Databases = databases.groups(names)
	r.Types = types.groups(names)
}

// addPrefixes needs r.Total.
func (r *Result) addPrefixes(surveys []*survey, names tenantNames, rows int) {
	byDB := map[int][]*sample{}
	for _, s := range surveys {
		r.SampledKeys += int64(len(s.samples))
		for i := range s.samples {
			key := &s.samples[i]
			byDB[key.db] = append(byDB[key.db], key)
		}
	}
	prefixes := breakdown{}
	for db, keys := range byDB {
		groupByPrefix(keys, func(prefix string, key *sample) { prefixes.add(row{prefix, db}, key.class, key.standsFor) })
	}
	groups := prefixes.groups(names)
	r.Prefixes = groups[:min(len(groups), rows)]
	r.OtherPrefixes = r.Total
	for _, g := range r.Prefixes {
		r.OtherPrefixes = r.OtherPrefixes.minus(g.Usage)
	}
	roundingOnly := len(groups) <= rows && r.OtherPrefixes.Bytes <= int64(rows)
	if roundingOnly {
		r.OtherPrefixes = Usage{}
	}
}

func (r *Result) addLargest(surveys []*survey, names tenantNames, rows int) {
	r.Largest = []Key{}
	for _, s := range surveys {
		for _, key := range s.largest {
			name := safetext.Line(key.name)
			if key.shortened {
				name += "..."
			}
			r.Largest = append(r.Largest, Key{
				Name: name, Tenant: names.of(key.db), DB: slots.ShownDB(key.db), Type: safetext.Line(key.typ),
				Bytes: key.bytes, HasTTL: key.volatile, Node: s.node.Addr,
			})
		}
	}
	slices.SortStableFunc(r.Largest, func(a, b Key) int { return cmp.Compare(b.Bytes, a.Bytes) })
	r.Largest = r.Largest[:min(len(r.Largest), rows)]
}
