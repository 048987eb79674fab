package compare

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/verify/digest"
	"clusternode/slots"
)

// maxListScans limits the scans that name the keys of one replica.
const maxListScans = 8

// shard is a primary with its replicas.
type shard struct {
	primary  *member
	replicas []*member
}

type member struct {
	*topology.Node
	sum    uint64 // of all keys
	keys   int64
	report ReplicaResult // of a replica
}

// verify fills the sums and reports of a shard.
func (c *verification) verify(s *shard) {
	primary, replicas := c.scan(s.primary, s.replicas, nil)
	s.primary.sum, s.primary.keys = primary.Sum, primary.Keys
	for i, m := range s.replicas {
		own := replicas[i]
		m.sum, m.keys = own.Sum, own.Keys
		m.report = ReplicaResult{
			Address: m.Addr, Primary: s.primary.Addr, Status: Equal,
			Offset: primary.Offset, Keys: own.Keys, PrimaryKeys: primary.Keys, Differences: []Difference{},
		}
		switch {
		case own.err != nil:
			m.report.Status = Unverified
			m.report.Reason = own.err.Error()
		case own.Sum != primary.Sum:
			m.report.Status = Different
			m.report.Reason = c.nameKeys(s.primary, m, &primary.Result, &own.Result)
		}
	}
}

// nameKeys adds the differences to a replica's report, and returns why they are incomplete, or "".
func (c *verification) nameKeys(primary, replica *member, a, b *digest.Result) (incomplete string) {
	const tooMany = "more keys differ than are listed"
	bucketBytes := max(a.ListBytes, b.ListBytes, 0)/digest.Buckets + 1
	perScan := min(digest.MaxListBytes/4/bucketBytes+1, digest.MaxListedBuckets)
	found, scans := &replica.report.Differences, 0
	for list := range slices.Chunk(digest.DifferentBuckets(a, b), int(perScan)) {
		if scans++; scans > maxListScans || len(*found) == MaxListed {
			return tooMany
		}
		of, others := c.scan(primary, []*member{replica}, list)
		if err := others[0].err; err != nil {
			return "the keys could not be listed: " + err.Error()
		}
		differences := c.differences(of.Listed, others[0].Listed)
		if len(differences) < len(list) {
			incomplete = "some keys that differed were overwritten, deleted or expired before they could be listed"
		}
		if *found = append(*found, differences...); len(*found) > MaxListed {
			*found = (*found)[:MaxListed]
			return tooMany
		}
	}
	return incomplete
}

var roleNames = strings.NewReplacer("the source", "the primary", "the target", "the replica")

func (c *verification) differences(primary, replica []digest.Entry) (found []Difference) {
	type pair struct {
		*digest.Entry
		summaryPair
	}
	pairs := map[uint64]pair{}
	for i, e := range primary {
		pairs[e.ID] = pair{&primary[i], summaryPair{source: summaryOf(e.Summary)}}
	}
	for i, e := range replica {
		pairs[e.ID] = pair{&replica[i], summaryPair{pairs[e.ID].source, summaryOf(e.Summary)}}
	}
	maps.DeleteFunc(pairs, func(_ uint64, p pair) bool { return p.source == p.target })
	byName := func(a, b pair) int { return cmp.Or(cmp.Compare(a.DB, b.DB), bytes.Compare(a.Key, b.Key)) }
	for _, p := range slices.SortedFunc(maps.Values(pairs), byName) {
		kind, detail := p.differs(0)
		if p.DB == digest.LibraryDB {
			found = append(found, Difference{Kind: DiffersFunction, Library: string(p.Key), Detail: roleNames.Replace(detail)})
			continue
		}
		if p.Truncated {
			detail += fmt.Sprintf(" (the key name is truncated to %d bytes)", len(p.Key))
		}
		found = append(found, keyDifference(c.tenantOf(p.DB), slots.ShownDB(p.DB), string(p.Key), kind, roleNames.Replace(detail)))
	}
	return found
}

func summaryOf(s digest.Summary) keySummary {
	return keySummary{
		typ: s.Type, expireAt: s.ExpireAt, size: s.Size, value: contentHash{s.Value}, fieldTTLs: contentHash{s.FieldTTLs},
		counters: contentHash{s.StreamIDs, 1}, groups: contentHash{s.Groups}, idmp: [2]string{fmt.Sprint(s.IdmpLimits)},
		consumers: contentHash{s.Consumers}, deliveries: contentHash{s.Deliveries}, entriesRead: contentHash{s.EntriesRead},
	}
}

func (c *verification) tenantOf(db int) string {
	number := slots.TenantOf(db)
	if number == 0 {
		return ""
	}
	for _, t := range c.tenants {
		if t.Number == number {
			return t.Name
		}
	}
	return fmt.Sprintf("#%d", number)
}

// KeyText describes the difference of a key or a function library in one line.
func (d Difference) KeyText() string {
	if d.Kind == DiffersFunction {
		return fmt.Sprintf("function library %q: %s", d.Library, d.Detail)
	}
	key := *d.Key
	if exact, _ := base64.StdEncoding.DecodeString(d.KeyBase64); len(exact) > 0 {
		key = string(exact)
	}
	text := fmt.Sprintf("db %d key %q: %s", *d.DB, key, d.Detail)
	if d.Tenant != "" {
		return "tenant " + d.Tenant + " " + text
	}
	return text
}
