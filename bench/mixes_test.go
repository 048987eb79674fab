//go:build linux

package main

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSkewedCacheHasItsDocumentedShape(t *testing.T) {
	const draws, keys = 20_000, 1_000_000
	rng := rand.New(rand.NewPCG(1, 1))
	var sizes []float64
	hits := map[string]float64{}
	for range draws {
		sizes = append(sizes, float64(len(skewedValue(rng))))
		hits[keyName(skewedIndex(keys, rng))]++
	}
	require.InDelta(t, 85, median(sizes), 2)
	require.InDelta(t, 0.05, largest(hits)/draws, 0.01)
}

func TestJobQueueIsBounded(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var waiting []string
	jobs, active := map[string]bool{}, map[string]bool{}
	for n := range uint64(2 * allJobs) {
		for _, args := range advanceJobs(n, rng) {
			switch args[0] {
			case "HSET":
				jobs[args[1]] = true
			case "LPUSH":
				waiting = append(waiting, args[2])
			case "BLMOVE":
				active[waiting[0]] = true
				waiting = waiting[1:]
			case "LREM":
				delete(active, args[3])
			case "DEL":
				delete(jobs, args[1])
			}
		}
	}
	require.Len(t, waiting, waitingJobs)
	require.Len(t, active, activeJobs)
	require.Len(t, jobs, allJobs)
}
