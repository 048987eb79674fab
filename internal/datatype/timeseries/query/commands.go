package query

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

var (
	readsKey = []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}
	// readsSource makes the dispatcher also lock the source of a compacted series.
	readsSource = &core.Links{If: hasLatest}
)

// Specs are the commands that read samples.
var Specs = []*core.Spec{
	{Name: "ts.get", Arity: -2, Flags: core.ReadOnly | core.Fast, Keys: readsKey, Links: readsSource, Handler: get},
	{Name: "ts.range", Arity: -4, Flags: core.ReadOnly, Keys: readsKey, Links: readsSource, Cost: rangeCost, Handler: rangeHandler(false)},
	{Name: "ts.revrange", Arity: -4, Flags: core.ReadOnly, Keys: readsKey, Links: readsSource, Cost: rangeCost, Handler: rangeHandler(true)},
	byLabel("ts.mget", -3),
	byLabel("ts.mrange", -4),
	byLabel("ts.mrevrange", -4),
	byLabel("ts.queryindex", -2),
}

func byLabel(name string, arity int) *core.Spec {
	return &core.Spec{Name: name, Arity: arity, Flags: core.ReadOnly, Traits: trait.Scoped, Blocks: true, QueriesDB: true}
}

const (
	rangeArgs = "fromTimestamp toTimestamp [LATEST] [FILTER_BY_TS=timestamp:int...] [values{FILTER_BY_VALUE min:dbl max:dbl}] " +
		"[COUNT=count:int] [buckets{[ALIGN=alignment] AGGREGATION=aggregators bucketDuration:int [BUCKETTIMESTAMP=edge] [EMPTY]}]"
	filterArgs = "[labels(WITHLABELS|SELECTED_LABELS=label...)] FILTER=filterExpr..."
	multiArgs  = rangeArgs + " " + filterArgs + " [groups{GROUPBY=label REDUCE=reducer}]"

	perSample = "O(N), N the samples and buckets in the range"
	perSeries = "O(N log N), N the series that match the narrowest expression"
)

// Docs document the Specs.
var Docs = map[string]core.Doc{
	"ts.get":        {Since: "1.0.0", Summary: "The newest sample of a time series.", Args: "key:key0 [LATEST]"},
	"ts.range":      {Since: "1.0.0", Complexity: perSample, Summary: "Reads or aggregates samples, oldest first.", Args: "key:key0 " + rangeArgs},
	"ts.revrange":   {Since: "1.4.0", Complexity: perSample, Summary: "Reads or aggregates samples, newest first.", Args: "key:key0 " + rangeArgs},
	"ts.mget":       {Since: "1.0.0", Complexity: perSeries, Summary: "The newest sample of each time series with some labels.", Args: "[LATEST] " + filterArgs},
	"ts.mrange":     {Since: "1.0.0", Complexity: perSample, Summary: "Reads or aggregates the time series with some labels, oldest first.", Args: multiArgs},
	"ts.mrevrange":  {Since: "1.4.0", Complexity: perSample, Summary: "Reads or aggregates the time series with some labels, newest first.", Args: multiArgs},
	"ts.queryindex": {Since: "1.0.0", Complexity: perSeries, Summary: "Lists the time series with some labels.", Args: "filterExpr..."},
}
