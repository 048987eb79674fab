package query

import (
	"clusternode/command"
	"clusternode/internal/trait"
)

var (
	readsKey = []command.KeySpec{command.One(1, command.KeyRO|command.KeyAccess)}
	// readsSource makes the dispatcher also lock the source of a compacted series.
	readsSource = &command.Links{If: hasLatest}
)

// Specs are the commands that read samples.
var Specs = []*command.Spec{
	{Name: "ts.get", Arity: -2, Flags: command.ReadOnly | command.Fast, Keys: readsKey, Links: readsSource, Handler: get},
	{Name: "ts.range", Arity: -4, Flags: command.ReadOnly, Keys: readsKey, Links: readsSource, Cost: rangeCost, Handler: rangeHandler(false)},
	{Name: "ts.revrange", Arity: -4, Flags: command.ReadOnly, Keys: readsKey, Links: readsSource, Cost: rangeCost, Handler: rangeHandler(true)},
	byLabel("ts.mget", -3),
	byLabel("ts.mrange", -4),
	byLabel("ts.mrevrange", -4),
	byLabel("ts.queryindex", -2),
}

func byLabel(name string, arity int) *command.Spec {
	return &command.Spec{Name: name, Arity: arity, Flags: command.ReadOnly, Traits: trait.Scoped, Blocks: true, QueriesDB: true}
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
var Docs = map[string]command.Doc{
	"ts.get":        {Since: "1.0.0", Summary: "The newest sample of a time series.", Args: "key:key0 [LATEST]"},
	"ts.range":      {Since: "1.0.0", Complexity: perSample, Summary: "Reads or aggregates samples, oldest first.", Args: "key:key0 " + rangeArgs},
	"ts.revrange":   {Since: "1.4.0", Complexity: perSample, Summary: "Reads or aggregates samples, newest first.", Args: "key:key0 " + rangeArgs},
	"ts.mget":       {Since: "1.0.0", Complexity: perSeries, Summary: "The newest sample of each time series with some labels.", Args: "[LATEST] " + filterArgs},
	"ts.mrange":     {Since: "1.0.0", Complexity: perSample, Summary: "Reads or aggregates the time series with some labels, oldest first.", Args: multiArgs},
	"ts.mrevrange":  {Since: "1.4.0", Complexity: perSample, Summary: "Reads or aggregates the time series with some labels, newest first.", Args: multiArgs},
	"ts.queryindex": {Since: "1.0.0", Complexity: perSeries, Summary: "Lists the time series with some labels.", Args: "filterExpr..."},
}
