package timeseries

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/resp"
)

func deleteSamples(c *core.Ctx) error {
	k := &c.Keys[0]
	from, ok := parseBound(c.Args[2], "-", 0)
	if !ok {
		return errPrefix + "wrong fromTimestamp"
	}
	to, ok := parseBound(c.Args[3], "+", math.MaxInt64)
	if !ok {
		return errPrefix + "wrong toTimestamp"
	}
	expireLinked(c, k)
	e, err := open(c, k)
	if err != nil {
		return err
	}
	for _, i := range liveRules(c, k, e.Series) {
		if _, r := e.Rule(i); bucketStart(r, from) < e.Horizon() {
			return errPrefix + "When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible"
		}
	}
	last, _ := e.Last()
	n, err := e.Delete(from, to)
	if err != nil {
		return err
	}
	var u *updates
	for i := 0; i < e.RuleCount() && from <= to; i++ {
		dest, _ := e.Rule(i)
		c.InvalidateLinked(k, dest) // LATEST reads the open bucket
		u = u.withDeletion(e.Series, i, from, to, last.Time)
	}
	err = u.apply(c, k)
	changed(c, k, "ts.del")
	if err == nil {
		c.W.Int(int64(n))
	}
	return err
}

// parseBound reads a timestamp, or the symbol for the extreme one.
func parseBound(arg []byte, symbol string, extreme int64) (int64, bool) {
	if string(arg) == symbol {
		return extreme, true
	}
	t, ok := resp.ParseInt(arg)
	return t, ok && t >= 0
}

// withDeletion runs rule i after a range was deleted from a source whose newest sample was at oldLast.
func (u *updates) withDeletion(source series.Series, i int, from, to, oldLast int64) *updates {
	dest, r := source.Rule(i)
	first, final := bucketStart(r, from), bucketStart(r, to)
	last, hasLast := source.Last()
	openStart, oldStart := bucketStart(r, last.Time), bucketStart(r, oldLast)
	if end := min(final, oldStart); first < end {
		u = u.with(update{action: deleteBuckets, dest: dest, from: first + 1, to: end - 1})
	}
	// The buckets at the edges of the range may have other samples.
	if first < oldStart {
		u = u.with(correction(source, r, dest, first))
	}
	if first < final && final < oldStart {
		u = u.with(correction(source, r, dest, final))
	}
	switch {
	case !hasLast:
		r.Start, r.State = series.NoBucket, aggregator.New(r.Kind)
	case openStart != oldStart:
		u = u.with(update{action: deleteBuckets, dest: dest, from: openStart, to: openStart})
		reopen(source, r, openStart)
	case final >= openStart:
		reopen(source, r, openStart)
	}
	return u
}
