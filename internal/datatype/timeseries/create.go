package timeseries

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/object"
)

func create(c *core.Ctx) error {
	k := &c.Keys[0]
	o, err := parseOptions(c, c.Args[2:], defaults(c))
	if err != nil {
		return err
	}
	if _, err := open(c, k); err != errMissing {
		return errPrefix + "key already exists"
	}
	if err := createSeries(c, k, o); err != nil {
		return err
	}
	c.Notify(core.NotifyModule, "ts.create", k)
	c.W.OK()
	return nil
}

// createSeries creates a key that does not exist. It replicates that in place of the running command.
func createSeries(c *core.Ctx, k *core.Key, o options) error {
	b, ok := c.CreateValue(k, Type, object.EncTrees, series.EmptySize)
	if !ok {
		return errReplied
	}
	e := series.Edit(b)
	e.SetSettings(o.Settings)
	if err := e.SetLabels(o.labels); err != nil {
		k.Part.Remove(k.Hash, k.Bytes)
		return err
	}
	c.Changed(k)
	if c.Propagates() {
		c.PropagateNothing()
		c.Propagate(k.DB, o.createCommand(k.Bytes)...)
	}
	return nil
}

// createCommand returns a TS.CREATE that depends on no default.
func (o options) createCommand(key []byte) [][]byte {
	args := append([][]byte{[]byte("TS.CREATE"), key}, fields("RETENTION %d CHUNK_SIZE %d ENCODING %s DUPLICATE_POLICY %s IGNORE %d %g",
		o.Retention, o.ChunkSize, encodingName(o.Settings), policyNames[o.Policy], o.IgnoreTime, o.IgnoreValue)...)
	if len(o.labels) > 0 {
		args = append(args, []byte("LABELS"))
	}
	for _, l := range o.labels {
		args = append(args, l.Name, l.Value)
	}
	return args
}

// fields formats arguments that contain no spaces.
func fields(format string, a ...any) [][]byte { return bytes.Fields(fmt.Appendf(nil, format, a...)) }

// createForSample creates and opens the missing key of TS.ADD or TS.INCRBY, with the rules of ts-compaction-policy.
func createForSample(c *core.Ctx, k *core.Key, w words) (e series.Editor, err error) {
	o, err := parseOptions(c, w, defaults(c))
	if err != nil {
		return e, err
	}
	if err := createSeries(c, k, o); err != nil {
		return e, err
	}
	for _, rule := range c.CompactionPolicy() {
		if err := createPolicyRule(c, k, o.labels, rule); err != nil {
			return e, err
		}
	}
	return open(c, k)
}

// createPolicyRule creates a rule and its destination. Like Redis, it skips a destination that exists, or that is in
// another slot of a cluster.
func createPolicyRule(c *core.Ctx, source *core.Key, labels []series.Label, rule config.CompactionRule) error {
	dest, ok := c.Linked(source, rule.Destination(source.Bytes))
	if !ok {
		return nil
	}
	if _, err := open(c, &dest); err != errMissing {
		return nil
	}
	o := options{Settings: defaults(c)}
	o.Retention = rule.Retention
	o.IgnoreTime, o.IgnoreValue = 0, 0
	o.Uncompressed = c.Env.Settings.SeriesEncoding.Load() != 0
	if c.C.Has(core.ClientPrimary) { // only Redis leaves this to its replicas, and it stores no duplicate policy
		o.Policy = series.PolicyNone
	}
	o.labels = append(slices.Clip(labels),
		series.Label{Name: []byte("aggregation"), Value: []byte(rule.Aggregator)},
		series.Label{Name: []byte("time_bucket"), Value: strconv.AppendInt(nil, rule.Duration, 10)})
	if err := createSeries(c, &dest, o); err != nil {
		return err
	}
	kind, _ := aggregator.Parse([]byte(rule.Aggregator))
	if err := link(c, source, &dest, newRule(kind, rule.Duration, rule.Alignment)); err != nil {
		return err
	}
	head := [][]byte{[]byte("TS.CREATERULE"), source.Bytes, dest.Bytes}
	c.Propagate(source.DB, append(head, fields("AGGREGATION %s %d %d", kind, rule.Duration, rule.Alignment)...)...)
	return nil
}

func alter(c *core.Ctx) error {
	k := &c.Keys[0]
	var old series.Settings
	e, openErr := open(c, k)
	if openErr == nil {
		old = e.Settings()
	}
	o, err := parseOptions(c, c.Args[2:], old)
	if err != nil {
		return err
	}
	if openErr != nil {
		return openErr
	}
	if o.hasLabels {
		if err := e.SetLabels(o.labels); err != nil {
			return err
		}
	}
	o.Uncompressed = old.Uncompressed // Redis accepts ENCODING here, but never changes it
	e.SetSettings(o.Settings)
	c.Changed(k)
	c.Notify(core.NotifyModule, "ts.alter", k)
	c.W.OK()
	return nil
}
