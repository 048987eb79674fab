package timeseries

import (
	"maps"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/query"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/resp"
)

// Type is the type of a time series.
var Type = series.Type

var (
	usesRules    = &core.Links{}
	createsRules = &core.Links{Creates: true}

	// A rule discloses the source's data, so it needs the permission to read it.
	ruleKeys   = []core.KeySpec{sketch.CountsInKey[0], core.One(2, core.KeyRW|core.KeyUpdate)}
	sampleKeys = []core.KeySpec{core.Range(1, -1, 3, core.KeyRW|core.KeyInsert)}
	deleteKey  = []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}
)

// Family has the TS.* commands.
var Family = &core.Family{
	Group: "module", Category: "timeseries", Module: "timeseries", ModuleVersion: 80800,
	Specs: slices.Concat(specs, query.Specs),
	Docs:  allDocs(),
}

func allDocs() map[string]core.Doc {
	all := maps.Clone(docs)
	maps.Copy(all, query.Docs)
	return all
}

var specs = []*core.Spec{
	{Name: "ts.create", Arity: -2, Flags: sketch.Writes | core.Fast, Keys: sketch.InsertsKey, Handler: handler(create)},
	{Name: "ts.alter", Arity: -2, Flags: sketch.Writes, Keys: sketch.UpdatesKey, Handler: handler(alter)},
	{Name: "ts.add", Arity: -4, Flags: sketch.Writes, Keys: sketch.InsertsKey, Links: createsRules, Cost: addCost, Handler: handler(add)},
	{Name: "ts.madd", Arity: -4, Flags: sketch.Writes, Keys: sampleKeys, Links: usesRules, Cost: addCost, Handler: handler(addMany)},
	{Name: "ts.incrby", Arity: -3, Flags: sketch.Writes, Keys: sketch.UpdatesKey, Links: createsRules, Cost: incrementCost, Handler: handler(increment)},
	{Name: "ts.decrby", Arity: -3, Flags: sketch.Writes, Keys: sketch.UpdatesKey, Links: createsRules, Cost: incrementCost, Handler: handler(increment)},
	{Name: "ts.del", Arity: 4, Flags: core.Write, Keys: deleteKey, Links: usesRules, Cost: deleteCost, Handler: handler(deleteSamples)},
	{Name: "ts.createrule", Arity: -5, Flags: core.Write | core.Fast, Keys: ruleKeys, Links: usesRules, Handler: handler(createRule)},
	{Name: "ts.deleterule", Arity: 3, Flags: core.Write | core.Fast, Keys: ruleKeys, Handler: handler(deleteRule)},
	{Name: "ts.info", Arity: -2, Flags: sketch.Reads | core.Fast, Keys: sketch.ReadsKey, Links: usesRules, Cost: infoCost, Handler: handler(info)},
}

const (
	settingArgs   = " [RETENTION=retention:int] [CHUNK_SIZE=size:int] [DUPLICATE_POLICY=policy] [IGNORE=ignore{max_time_diff:int max_value_diff:dbl}]"
	labelArgs     = " [LABELS=labels{label value}...]"
	createArgs    = settingArgs + " [ENCODING=encoding]" + labelArgs
	incrementArgs = "key:key0 value:dbl [TIMESTAMP=timestamp]" + createArgs
	perRule       = "O(R) for each sample, R the compaction rules"
)

var docs = map[string]core.Doc{
	"ts.create": {Since: "1.0.0", Summary: "Creates an empty time series.", Args: "key:key0" + createArgs},
	"ts.alter":  {Since: "1.0.0", Complexity: "O(N), N the labels", Summary: "Changes the settings or labels of a time series.", Args: "key:key0" + settingArgs + labelArgs},
	"ts.add": {Since: "1.0.0", Complexity: perRule, Summary: "Adds a sample, and creates the time series if needed.",
		Args: "key:key0 timestamp value:dbl [ON_DUPLICATE=override]" + createArgs},
	"ts.madd":   {Since: "1.0.0", Complexity: perRule, Summary: "Adds samples to existing time series.", Args: "sample{key:key0 timestamp value:dbl}..."},
	"ts.incrby": {Since: "1.0.0", Complexity: perRule, Summary: "Stores the newest value plus a number as a sample.", Args: incrementArgs},
	"ts.decrby": {Since: "1.0.0", Complexity: perRule, Summary: "Stores the newest value minus a number as a sample.", Args: incrementArgs},
	"ts.del":    {Since: "1.6.0", Complexity: "O(N), N the deleted samples", Summary: "Deletes the samples of a time range.", Args: "key:key0 from to"},
	"ts.createrule": {Since: "1.0.0", Summary: "Creates a compaction rule.",
		Args: "source:key0 destination:key1 AGGREGATION=aggregator duration:int [alignment:int]"},
	"ts.deleterule": {Since: "1.0.0", Summary: "Deletes a compaction rule.", Args: "source:key0 destination:key1"},
	"ts.info":       {Since: "1.0.0", Summary: "The settings, rules and size of a time series.", Args: "key:key0 [DEBUG]"},
}

const (
	errPrefix    errtext.Wording = "ERR TSDB: "
	errMissing                   = errPrefix + "the key does not exist"
	errWrongType errtext.Wording = "ERR " + resp.ErrWrongType
	// errReplied means that the error is already in the reply.
	errReplied errtext.Wording = ""
)

// handler replies the error that f returns.
func handler(f func(*core.Ctx) error) core.Handler {
	return func(c *core.Ctx) {
		if err := f(c); err != nil && err != errReplied {
			sketch.Fail(c, err)
		}
	}
}

// open opens a series for changes, until another key is opened. It fails with errMissing or errWrongType.
func open(c *core.Ctx, k *core.Key) (series.Editor, error) {
	b, exists, ok := c.TryOpenValue(k, Type)
	switch {
	case ok:
		return series.Edit(b), nil
	case exists:
		return series.Editor{}, errWrongType
	}
	return series.Editor{}, errMissing
}

// changed reports a change of samples or rules, with its keyspace event. The label index is not told.
func changed(c *core.Ctx, k *core.Key, event string) {
	c.ChangedUnindexed(k)
	c.Notify(core.NotifyModule, event, k)
}
