package compare

import (
	"context"
	"slices"
	"time"

	"clusternode/internal/admin/allowed"
	"clusternode/internal/admin/client"
)

// KeyState is how a key on a source relates to the same key on a target.
type KeyState struct {
	OnSource  bool
	Identical bool   // both have it, with the same value and TTL
	Conflict  string // how they differ, if both have it
}

// Keys compares some keys in the selected databases of two servers. It works with servers before Redis 7.0.
func Keys(ctx context.Context, source, target *client.Conn, keys []string, ttlTolerance time.Duration) ([]KeyState, error) {
	a, err := summarizeOn(ctx, source, keys, false)
	if err != nil {
		return nil, err
	}
	b, err := summarizeOn(ctx, target, keys, false)
	if err != nil {
		return nil, err
	}
	states := make([]KeyState, len(keys))
	for i := range keys {
		states[i].OnSource = a[i].typ != ""
		if states[i].OnSource && b[i].typ != "" && !a[i].torn && !b[i].torn {
			kind, detail := (&summaryPair{a[i], b[i]}).differs(ttlTolerance)
			states[i].Identical, states[i].Conflict = kind == "", detail
		}
	}
	return states, nil
}

// SameValue reports whether the two sides of an open slot have the same value for a key. Like DUMP, it ignores the TTL.
// Unlike DUMP, it does not depend on the order of elements or on their encoding.
func SameValue(ctx context.Context, source, target *client.Conn, key string) (bool, error) {
	a, err := summarizeOn(ctx, source, []string{key}, true)
	if err != nil {
		return false, err
	}
	b, err := summarizeOn(ctx, target, []string{key}, true)
	if err != nil {
		return false, err
	}
	b[0].expireAt = a[0].expireAt
	kind, _ := (&summaryPair{a[0], b[0]}).differs(0)
	return kind == "", nil
}

func summarizeOn(ctx context.Context, c *client.Conn, keys []string, asking bool) (summaries []keySummary, err error) {
	if len(keys) == 0 {
		return nil, nil
	}
	fieldTTLs, err := allowed.ProbeFieldTTLs(c, keys[0], asking)
	if err != nil {
		return nil, err
	}
	reads := allowed.Reads{Dump: true, FieldTTLs: fieldTTLs}
	for batch := range slices.Chunk(keys, pipelineWeight) {
		var sums []keySummary
		if err := c.Retry(func() error {
			p := &readPipeline{conn: c, asking: asking}
			sums = make([]keySummary, len(batch))
			for i, key := range batch {
				(&keyReader{p: p, key: key, sum: &sums[i], reads: reads, relativeTTL: true}).readKey()
			}
			return p.run(ctx)
		}); err != nil {
			return nil, err
		}
		summaries = append(summaries, sums...)
	}
	return summaries, nil
}
