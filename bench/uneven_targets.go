//go:build linux

package main

import (
	"slices"
	"strings"
)

const (
	memoryFactor    = 1.05
	memoryAllowance = 8 << 20
	cpuFactor       = 1.1
	hitRateNoise    = 0.5 // percentage points; eviction samples keys at random
	maxExpired      = 5   // percent of used_memory
	maxIdleCPU      = 1   // percent of a CPU

	medianMemoryFactor = 0.85 // on the seeds without maxmemory
	medianCPUFactor    = 0.8
)

// seedResult is the outcome of one seed.
type seedResult struct {
	Seed        uint64   `json:"seed"`
	Description string   `json:"description"`
	Limited     bool     `json:"limited"`
	Servers     []usage  `json:"servers"` // the judged server, then its peers; empty after a failure
	Misses      []string `json:"misses"`
	Failure     string   `json:"failure,omitempty"`
}

func peakOf(u usage) float64     { return float64(u.Peak.Resident) }
func finalOf(u usage) float64    { return float64(u.Final.Resident) }
func cpuOf(u usage) float64      { return u.CPU }
func waitOf(u usage) float64     { return u.LongestWait }
func missRateOf(u usage) float64 { return 100 - u.HitRate }

// best returns the lowest value of a measure among the peers.
func (r seedResult) best(of func(usage) float64) float64 {
	lowest := of(r.Servers[1])
	for _, peer := range r.Servers[2:] {
		lowest = min(lowest, of(peer))
	}
	return lowest
}

func (r seedResult) ratio(of func(usage) float64) float64 { return of(r.Servers[0]) / r.best(of) }

// hitRateLoss is by how many percentage points the hit rate is below the better peer's.
func (r seedResult) hitRateLoss() float64 { return missRateOf(r.Servers[0]) - r.best(missRateOf) }

// ownErrors counts the error replies, unless a peer's errors begin with the same error code.
func (r seedResult) ownErrors() float64 {
	code := func(u usage) string {
		word, _, _ := strings.Cut(u.FirstError, " ")
		return word
	}
	if slices.ContainsFunc(r.Servers[1:], func(peer usage) bool { return code(peer) == code(r.Servers[0]) }) {
		return 0
	}
	return float64(r.Servers[0].Errors)
}

// judge records which of the targets for a single seed were missed.
func (r *seedResult) judge(onlyErrors bool) {
	check := func(name string, missed bool) {
		if missed {
			r.Misses = append(r.Misses, name)
		}
	}
	check("errors", r.ownErrors() > 0)
	if onlyErrors {
		return
	}
	ours := r.Servers[0]
	peerReplicates := slices.ContainsFunc(r.Servers[1:], func(peer usage) bool { return peer.Replication == "" })
	check("replication", ours.Replication != "" && peerReplicates)
	check("peak memory", peakOf(ours) > memoryFactor*r.best(peakOf)+memoryAllowance)
	check("final memory", finalOf(ours) > memoryFactor*r.best(finalOf)+memoryAllowance)
	check("hit rate", r.hitRateLoss() > hitRateNoise)
	check("CPU", r.ratio(cpuOf) > cpuFactor)
	check("expired data", ours.Expired > maxExpired)
	check("idle CPU", ours.IdleCPU >= maxIdleCPU)
}

// seedMeasures are the rows of the summary. A higher value is always worse.
var seedMeasures = []struct {
	name      string
	of        func(seedResult) float64
	unlimited bool    // only the seeds without maxmemory count
	maxMedian float64 // 0 means no target
}{
	{name: "peak memory / better peer", of: ratioOf(peakOf)},
	{name: "final memory / better peer", of: ratioOf(finalOf)},
	{name: "peak memory / better peer, no limit", of: ratioOf(peakOf), unlimited: true, maxMedian: medianMemoryFactor},
	{name: "final memory / better peer, no limit", of: ratioOf(finalOf), unlimited: true, maxMedian: medianMemoryFactor},
	{name: "CPU / better peer", of: ratioOf(cpuOf), maxMedian: medianCPUFactor},
	{name: "longest wait / better peer", of: ratioOf(waitOf)},
	{name: "hit rate below better peer, points", of: seedResult.hitRateLoss},
	{name: "errors that no peer gives", of: seedResult.ownErrors},
	{name: "expired over 5 s ago, %", of: func(r seedResult) float64 { return r.Servers[0].Expired }},
	{name: "idle CPU, %", of: func(r seedResult) float64 { return r.Servers[0].IdleCPU }},
}

func ratioOf(of func(usage) float64) func(seedResult) float64 {
	return func(r seedResult) float64 { return r.ratio(of) }
}
