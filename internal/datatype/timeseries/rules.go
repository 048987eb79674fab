package timeseries

import (
	"bytes"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/internal/encoding/argscan"
	"clusternode/resp"
)

func newRule(kind aggregator.Kind, duration, alignment int64) series.Rule {
	return series.Rule{Kind: kind, Duration: duration, Align: alignment, Start: series.NoBucket, State: aggregator.New(kind)}
}

func parseRule(c *core.Ctx) (r series.Rule, err error) {
	args, found := argscan.After(words(c.Args[3:]), "AGGREGATION")
	if !found || len(c.Args) < 6 || len(c.Args) > 7 {
		return r, sketch.WrongArity(c)
	}
	duration, ok := resp.ParseInt(args.at(1))
	kind, known := aggregator.Parse(args.at(0))
	switch {
	case !ok:
		return r, errParse + "AGGREGATION"
	case bytes.ContainsRune(args[0], ','):
		return r, errPrefix + "CREATERULE requires exactly one aggregation type"
	case !known:
		return r, errPrefix + "Unknown aggregation type"
	case duration <= 0:
		return r, errPrefix + "bucketDuration must be greater than zero"
	}
	var alignment int64
	if len(args) > 2 {
		if alignment, ok = resp.ParseInt(args[2]); !ok || alignment < 0 {
			return r, errParse + "alignTimestamp"
		}
	}
	return newRule(kind, duration, alignment), nil
}

func createRule(c *core.Ctx) error {
	source, dest := &c.Keys[0], &c.Keys[1]
	r, err := parseRule(c)
	if err != nil {
		return err
	}
	if bytes.Equal(source.Bytes, dest.Bytes) {
		return errPrefix + "the source key and destination key should be different"
	}
	expireLinked(c, source)
	expireLinked(c, dest)
	e, err := open(c, source)
	if err != nil {
		return err
	}
	if _, ok := liveSource(c, source, e.Series); ok {
		return errPrefix + "the source key already has a source rule"
	}
	if e, err = open(c, dest); err != nil {
		return err
	}
	if len(liveRules(c, dest, e.Series)) > 0 {
		return errPrefix + "the destination key already has a dst rule"
	}
	if _, ok := liveSource(c, dest, e.Series); ok {
		return errPrefix + "the destination key already has a src rule"
	}
	if err := link(c, source, dest, r); err != nil {
		return err
	}
	changed(c, source, "ts.createrule:src")
	changed(c, dest, "ts.createrule:dest")
	c.W.OK()
	return nil
}

// link stores a rule in two series that may have it, and removes their stale links.
func link(c *core.Ctx, source, dest *core.Key, r series.Rule) error {
	// Both are pruned first, so that the new rule cannot complete a stale half.
	for _, k := range [...]*core.Key{source, dest} {
		e, _ := open(c, k)
		e.ClearSource()
		live := liveRules(c, k, e.Series)
		for i := e.RuleCount() - 1; i >= 0; i-- {
			if _, found := slices.BinarySearch(live, i); !found {
				e.RemoveRule(i)
			}
		}
	}
	e, _ := open(c, source)
	if err := e.AddRule(dest.Bytes, r); err != nil {
		return err
	}
	e, _ = open(c, dest)
	return e.SetSource(source.Bytes)
}

func deleteRule(c *core.Ctx) error {
	const errNoRule = errPrefix + "compaction rule does not exist"
	source, dest := &c.Keys[0], &c.Keys[1]
	e, err := open(c, source)
	if err != nil {
		return err
	}
	if e.RuleFor(dest.Bytes) < 0 {
		return errNoRule
	}
	if e, err = open(c, dest); err != nil || !e.HasSource(source.Bytes) {
		return errNoRule
	}
	e.ClearSource()
	removeRule(c, source, dest.Bytes)
	changed(c, source, "ts.deleterule:src")
	changed(c, dest, "ts.deleterule:dest")
	c.W.OK()
	return nil
}
