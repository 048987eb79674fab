package backup

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/rdb"
	"clusternode/resp"
	"clusternode/slots"
)

// The two keys of a compaction rule are restored separately. The rule ends if a client writes the source in between,
// or if MissingOnly keeps a key that was created again. The rules are therefore looked up afterwards.

// rulesBatch is the number of series that are looked up together.
const rulesBatch = 256

// seriesKey names a time series of the target.
type seriesKey struct {
	db   int
	name string
}

// linkedSeries is a saved series that has a source or destinations.
type linkedSeries struct {
	links []string
	kept  bool // by MissingOnly
}

// noteLinks records the links of a key that is about to be sent.
func (r *dealer) noteLinks(it rdb.Item, payload []byte, sharded bool) {
	names, _ := r.converter.Links(payload) // The node refuses a damaged payload.
	var links []string
	for _, name := range names {
		if !sharded || slots.Of(name) == slots.Of(it.Name) {
			links = append(links, string(name))
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(links) < len(names) {
		account := &r.slots[r.found.pinning.Of(it.DB, it.Name)]
		account.unlinked = append(account.unlinked, string(it.Name))
	}
	if len(links) > 0 {
		r.linked[seriesKey{it.DB, string(it.Name)}] = &linkedSeries{links: links}
	}
}

// noteKept records that MissingOnly has skipped a key. The caller holds r.mu.
func (r *restorer) noteKept(db int, key string) {
	if s := r.linked[seriesKey{db, key}]; s != nil && r.s.keepsKeys() {
		s.kept = true
	}
}

// lostRules returns the restored series that lack one of their saved rules. Sending must have ended.
func (r *restorer) lostRules() (lost []string) {
	type place struct {
		owner *topology.Node
		db    int
	}
	restored := map[place][]string{}
	for k, s := range r.linked {
		if !s.kept {
			at := place{r.owners[r.found.pinning.Of(k.db, []byte(k.name))].to, k.db}
			restored[at] = append(restored[at], k.name)
		}
	}
	for at, keys := range restored {
		err := at.owner.InDatabase(at.db, func() error {
			more, err := r.lostRulesOn(at.owner.Conn, at.db, keys)
			lost = append(lost, more...)
			return err
		})
		if err != nil {
			r.s.Note("Cannot verify all compaction rules of time series: %v", err)
		}
	}
	slices.Sort(lost)
	return lost
}

// lostRulesOn continues after an error reply, such as MOVED, and returns the last one.
func (r *restorer) lostRulesOn(c *client.Conn, db int, keys []string) (lost []string, refused error) {
	for some := range slices.Chunk(keys, rulesBatch) {
		if r.s.Ctx.Err() != nil {
			return lost, errInterrupted
		}
		var w resp.Writer
		for _, key := range some {
			w.Array(2)
			w.BulkString("TS.INFO")
			w.BulkString(key)
		}
		replies, err := c.Send(restoreLimit, w.Buf, len(some))
		if err != nil {
			return lost, err
		}
		for i, info := range replies {
			switch {
			case strings.Contains(info.Str, "key does not exist"): // It has expired, or a client has deleted it.
			case info.IsError():
				refused = fmt.Errorf("%q: %w", some[i], c.Refused(info.Str))
			case r.lacksLink(seriesKey{db, some[i]}, client.ParseSeriesLinks(info)):
				lost = append(lost, some[i])
			}
		}
	}
	return lost, refused
}

// lacksLink ignores saved links that only one key has, because their rules had already ended.
func (r *restorer) lacksLink(k seriesKey, now client.SeriesLinks) bool {
	has := map[string]bool{now.Source: now.HasSource}
	for _, rule := range now.Rules {
		has[rule.Destination] = true
	}
	return slices.ContainsFunc(r.linked[k].links, func(name string) bool {
		other := r.linked[seriesKey{k.db, name}]
		return !has[name] && other != nil && slices.Contains(other.links, k.name)
	})
}
