package timeseries

import (
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/series"
)

// Estimates for Spec.Cost, in nanoseconds.
const (
	appendCost = 150
	sampleCost = 10 // decoding and aggregating one
)

// peek returns a series without any side effect.
func peek(k *core.Key) (s series.Series, ok bool) {
	v, ok := sketch.In(k, k.Part.Find(k.Hash, k.Bytes), Type)
	if ok {
		s = series.View(v)
	}
	return s, ok
}

func addCost(c *core.Ctx) (cost int64) {
	if c.Env.Cluster != nil { // otherwise LinkedSlots has done it
		core.PrefetchKeys(c.Keys)
	}
	for i := range min(len(c.Keys), len(c.Args)/3) {
		t, _ := parseTimestamp(c.Args[3*i+2], c.Now)
		cost += putCost(&c.Keys[i], t)
	}
	return cost
}

func incrementCost(c *core.Ctx) int64 {
	t, _, _ := incrementTime(c)
	return putCost(&c.Keys[0], t)
}

func putCost(k *core.Key, t int64) int64 {
	if s, ok := peek(k); ok {
		if last, _ := s.Last(); t <= last.Time {
			return rewriteCost(s)
		}
	}
	return appendCost
}

// rewriteCost is for rewriting one chunk and recomputing one bucket of each rule.
func rewriteCost(s series.Series) int64 {
	samples := int64(min(s.Len(), s.Settings().ChunkSize))
	for i := range s.RuleCount() {
		_, r := s.Rule(i)
		samples += min(int64(s.Len()), r.Duration)
	}
	return appendCost + sampleCost*samples
}

func deleteCost(c *core.Ctx) int64 {
	if s, ok := peek(&c.Keys[0]); ok {
		return 2*rewriteCost(s) + appendCost*int64(s.ChunkCount())
	}
	return 0
}

func infoCost(c *core.Ctx) int64 {
	if s, ok := peek(&c.Keys[0]); ok {
		return appendCost * int64(s.ChunkCount())
	}
	return 0
}
