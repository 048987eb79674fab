package timeseries

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/internal/encoding/argscan"
)

const (
	errNotSeries = errPrefix + "the key is not a TSDB key"
	errDuplicate = errPrefix + "Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, " +
		"or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM"
)

func add(c *core.Ctx) error {
	k := &c.Keys[0]
	s, err := parseSample(c.Args[2], c.Args[3], c.Now)
	if err != nil {
		return err
	}
	policy := series.PolicyNone
	e, err := open(c, k)
	switch {
	case err == nil:
		policy, err = parsePolicy(c.Args[4:], "ON_DUPLICATE", policy)
	case err == errMissing:
		e, err = createForSample(c, k, c.Args[4:])
	default:
		err = errNotSeries
	}
	if err != nil {
		return err
	}
	if !addSample(c, k, &e, s, policy, "ts.add") || !c.Propagates() {
		return nil
	}
	var digits [20]byte
	timestamp := strconv.AppendInt(digits[:0], s.Time, 10)
	if policy == series.PolicyNone {
		c.Rewrite(c.Args[0], k.Bytes, timestamp, c.Args[3])
	} else {
		c.Rewrite(c.Args[0], k.Bytes, timestamp, c.Args[3], []byte("ON_DUPLICATE"), []byte(policyNames[policy]))
	}
	return nil
}

func addMany(c *core.Ctx) error {
	if len(c.Args)%3 != 1 {
		return sketch.WrongArity(c)
	}
	skipped := make([]int32, 0, 128)
	c.W.Array(len(c.Keys))
	for i := range c.Keys {
		if !addToExisting(c, &c.Keys[i], c.Args[3*i+2], c.Args[3*i+3]) && c.Propagates() {
			skipped = append(skipped, int32(i))
		}
	}
	if c.Propagates() {
		replicateStored(c, skipped)
	}
	return nil
}

// addToExisting is addSample for one sample of TS.MADD.
func addToExisting(c *core.Ctx, k *core.Key, timestamp, value []byte) (stored bool) {
	s, err := parseSample(timestamp, value, c.Now)
	if err != nil {
		sketch.Fail(c, err)
		return false
	}
	e, err := open(c, k)
	if err != nil {
		c.W.Error(string(errNotSeries))
		return false
	}
	return addSample(c, k, &e, s, series.PolicyNone, "ts.add")
}

// replicateStored rewrites TS.MADD without the samples at some ascending positions.
func replicateStored(c *core.Ctx, skipped []int32) {
	var digits [20]byte
	now := strconv.AppendInt(digits[:0], c.Now, 10)
	c.RewriteHead(len(c.Args) - 3*len(skipped))
	c.RewriteArg(c.Args[0])
	for i := range c.Keys {
		if len(skipped) > 0 && int(skipped[0]) == i {
			skipped = skipped[1:]
			continue
		}
		timestamp := c.Args[3*i+2]
		if isAutomatic(timestamp) {
			timestamp = now
		}
		c.RewriteArg(c.Keys[i].Bytes)
		c.RewriteArg(timestamp)
		c.RewriteArg(c.Args[3*i+3])
	}
}

// increment is TS.INCRBY and TS.DECRBY.
func increment(c *core.Ctx) error {
	k := &c.Keys[0]
	e, openErr := open(c, k)
	if openErr == errWrongType {
		return openErr
	}
	delta, ok := sketch.ParseFloat(c.Args[2])
	if !ok {
		return errPrefix + "invalid increase/decrease value"
	}
	if c.Spec.Name == "ts.decrby" {
		delta = -delta
	}
	t, automatic, err := incrementTime(c)
	if err == nil && openErr == errMissing {
		e, err = createForSample(c, k, c.Args[3:])
	}
	if err != nil {
		return err
	}
	last, _ := e.Last()
	if automatic && sketch.Replayed(c) { // Redis does not replicate the timestamp, and its clock may be ahead
		t = max(t, last.Time)
	}
	switch {
	case t < last.Time:
		return errtext.Wording("TSDB: timestamp must be equal to or higher than the maximum existing timestamp")
	case math.IsNaN(last.Value):
		return errPrefix + "cannot increment/decrement NaN value"
	}
	if addSample(c, k, &e, series.Sample{Time: t, Value: last.Value + delta}, series.PolicyLast, c.Spec.Name) && c.Propagates() {
		var digits [20]byte
		c.Rewrite(c.Args[0], k.Bytes, c.Args[2], []byte("TIMESTAMP"), strconv.AppendInt(digits[:0], t, 10))
	}
	return nil
}

func incrementTime(c *core.Ctx) (t int64, automatic bool, err error) {
	rest, found := argscan.After(words(c.Args[3:]), "TIMESTAMP")
	if !found {
		return c.Now, true, nil
	}
	t, err = parseTimestamp(rest.at(0), c.Now)
	return t, isAutomatic(rest.at(0)), err
}

// addSample stores a sample, runs the rules and replies. A policy other than PolicyNone overrides that of the series.
// The editor is invalid afterwards.
func addSample(c *core.Ctx, k *core.Key, e *series.Editor, s series.Sample, policy series.Policy, event string) (stored bool) {
	if policy == series.PolicyNone {
		policy = ownPolicy(c, k, e)
	}
	last, hasLast := e.Last()
	if hasLast && policy == series.PolicyLast && ignores(e.Series, last, s) {
		c.Notify(core.NotifyModule, event, k)
		c.W.Int(last.Time)
		return false
	}
	var err error
	late := hasLast && s.Time <= last.Time
	if late {
		err = putLate(e, s, policy)
	} else {
		err = e.Put(s.Time, s.Value)
	}
	if stored = err == nil; stored {
		if e.RuleCount() > 0 {
			err = compactSample(c, k, e.Series, s, late)
		}
		changed(c, k, event)
	}
	if err != nil {
		sketch.Fail(c, err)
	} else {
		c.W.Int(s.Time)
	}
	return stored
}

// ownPolicy returns the duplicate policy of a series. One from Redis may have none. It then gets the node's default for
// good, because that of a replica may differ.
func ownPolicy(c *core.Ctx, k *core.Key, e *series.Editor) series.Policy {
	settings := e.Settings()
	if settings.Policy != series.PolicyNone {
		return settings.Policy
	}
	settings.Policy = defaults(c).Policy
	if !sketch.Replayed(c) {
		e.SetSettings(settings)
		c.Signal(k)
		c.Propagate(k.DB, []byte("TS.ALTER"), k.Bytes, []byte("DUPLICATE_POLICY"), []byte(policyNames[settings.Policy]))
	}
	return settings.Policy
}

// ignores reports whether IGNORE drops a sample because it is close to the newest one.
func ignores(in series.Series, last, s series.Sample) bool {
	settings := in.Settings()
	if s.Time < last.Time || s.Time-last.Time > settings.IgnoreTime {
		return false
	}
	return math.Abs(s.Value-last.Value) <= settings.IgnoreValue
}

// putLate stores a sample that is not after the newest one.
func putLate(e *series.Editor, s series.Sample, policy series.Policy) error {
	if s.Time < e.Horizon() {
		return errPrefix + "Timestamp is older than retention"
	}
	return e.PutLate(s.Time, s.Value, func(old float64) (float64, error) { return duplicateValue(old, s, policy) })
}

// duplicateValue returns the value to store for a sample whose timestamp already has one.
func duplicateValue(old float64, s series.Sample, policy series.Policy) (float64, error) {
	var keepOld bool
	switch oldNaN, newNaN := math.IsNaN(old), math.IsNaN(s.Value); {
	case policy == series.PolicyFirst:
		keepOld = !oldNaN
	case policy == series.PolicyLast:
		keepOld = newNaN
	case policy == series.PolicyBlock || oldNaN != newNaN:
		return 0, errDuplicate
	case policy == series.PolicySum:
		return old + s.Value, nil
	case policy == series.PolicyMin:
		keepOld = old < s.Value
	case policy == series.PolicyMax:
		keepOld = old > s.Value
	}
	if keepOld {
		return old, nil
	}
	return s.Value, nil
}
