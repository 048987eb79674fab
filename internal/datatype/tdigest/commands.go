package tdigest

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
)

const fastRead = sketch.Reads | core.Fast

// Family has the TDIGEST.* commands.
var Family = &core.Family{
	Group: "module", Category: "tdigest", Module: "bf",
	Specs: []*core.Spec{
		{Name: "tdigest.create", Arity: -2, Flags: sketch.Writes | core.Fast, Keys: sketch.InsertsKey, Handler: create},
		{Name: "tdigest.reset", Arity: 2, Flags: sketch.Writes | core.Fast, Keys: sketch.UpdatesKey, Handler: reset},
		{Name: "tdigest.add", Arity: -3, Flags: sketch.Writes, Keys: sketch.InsertsKey, Cost: addCost, Handler: add},
		{Name: "tdigest.merge", Arity: -4, Flags: sketch.Writes, Keys: sketch.MergesKeys, Cost: mergeCost, Handler: merge},
		{Name: "tdigest.min", Arity: 2, Flags: fastRead, Keys: sketch.ReadsKey, Handler: extreme(func(h head) float64 { return h.min })},
		{Name: "tdigest.max", Arity: 2, Flags: fastRead, Keys: sketch.ReadsKey, Handler: extreme(func(h head) float64 { return h.max })},
		query{parse: parseQuantile, estimate: (*digest).quantile}.spec("tdigest.quantile"),
		query{parse: number("cdf"), estimate: (*digest).cdf}.spec("tdigest.cdf"),
		query{parse: number("value"), estimate: (*digest).rank, integer: true}.spec("tdigest.rank"),
		query{parse: number("value"), estimate: (*digest).reverseRank, integer: true}.spec("tdigest.revrank"),
		query{parse: parseRank, estimate: (*digest).byRank}.spec("tdigest.byrank"),
		query{parse: parseRank, estimate: (*digest).byReverseRank}.spec("tdigest.byrevrank"),
		{Name: "tdigest.trimmed_mean", Arity: 4, Flags: sketch.Reads, Keys: sketch.ReadsKey, Cost: queryCost, Handler: trimmedMean},
		{Name: "tdigest.info", Arity: 2, Flags: fastRead, Keys: sketch.ReadsKey, Handler: info},
	},
	Docs: map[string]core.Doc{
		"tdigest.create": {Since: "2.4.0", Summary: "Creates an empty t-digest.", Args: "key:key0 [COMPRESSION=compression:int]"},
		"tdigest.reset":  {Since: "2.4.0", Summary: "Removes all observations from a t-digest.", Args: "key:key0"},
		"tdigest.add": {Since: "2.4.0", Complexity: "O(C + N log C), C the compression, N the values",
			Summary: "Adds observations to a t-digest.", Args: "key:key0 value:dbl..."},
		"tdigest.merge": {Since: "2.4.0", Complexity: perArgument, Summary: "Merges t-digests into one.",
			Args: "destination:key0 numkeys:int source:key1... [COMPRESSION=compression:int] [OVERRIDE]"},
		"tdigest.min":       {Since: "2.4.0", Summary: "The smallest observation.", Args: "key:key0"},
		"tdigest.max":       {Since: "2.4.0", Summary: "The largest observation.", Args: "key:key0"},
		"tdigest.quantile":  {Since: "2.4.0", Complexity: perArgument, Summary: "Estimates the values at quantiles.", Args: "key:key0 quantile:dbl..."},
		"tdigest.cdf":       {Since: "2.4.0", Complexity: perArgument, Summary: "Estimates the fraction of observations below values.", Args: "key:key0 value:dbl..."},
		"tdigest.rank":      {Since: "2.4.0", Complexity: perArgument, Summary: "Estimates the ascending ranks of values.", Args: "key:key0 value:dbl..."},
		"tdigest.revrank":   {Since: "2.4.0", Complexity: perArgument, Summary: "Estimates the descending ranks of values.", Args: "key:key0 value:dbl..."},
		"tdigest.byrank":    {Since: "2.4.0", Complexity: perArgument, Summary: "Estimates the values at ascending ranks.", Args: "key:key0 rank:int..."},
		"tdigest.byrevrank": {Since: "2.4.0", Complexity: perArgument, Summary: "Estimates the values at descending ranks.", Args: "key:key0 rank:int..."},
		"tdigest.trimmed_mean": {Since: "2.4.0", Complexity: "O(C), C the compression", Summary: "Estimates the mean between two quantiles.",
			Args: "key:key0 low_cut_quantile:dbl high_cut_quantile:dbl"},
		"tdigest.info": {Since: "2.4.0", Summary: "The parameters and size of a t-digest.", Args: "key:key0"},
	},
}

const (
	perArgument = "O(C) for each argument, C the compression"

	errPrefix  = "ERR T-Digest: "
	errMissing = errPrefix + "key does not exist"
)

// scanCost estimates the nanoseconds for one pass over the centroids of all keys.
func scanCost(c *core.Ctx) (cost int64) {
	for i := range c.Keys {
		v, _ := sketch.Peek(c, i, Type) // empty unless it is a digest
		cost += int64(len(v.Body) / 4)
	}
	return cost
}

func addCost(c *core.Ctx) int64   { return scanCost(c) + 150*int64(len(c.Args)) }
func mergeCost(c *core.Ctx) int64 { return 10 * scanCost(c) }
func queryCost(c *core.Ctx) int64 { return (scanCost(c) + 150) * int64(len(c.Args)-2) }
