//go:build linux

package main

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/appgen"
)

func TestParseSeeds(t *testing.T) {
	seeds, err := parseSeeds("7,1-3")
	require.NoError(t, err)
	require.Equal(t, []uint64{7, 1, 2, 3}, seeds)
	for _, bad := range []string{"", "x", "3-1", "-1", "1-", "1-99999999999"} {
		_, err := parseSeeds(bad)
		require.Error(t, err, bad)
	}
}

// evenSeed has a server that equals the better of its two peers.
func evenSeed(seed uint64) seedResult {
	small, large := memoryUse{Resident: 100 << 20}, memoryUse{Resident: 200 << 20}
	better := usage{Peak: small, Final: small, CPU: 1, HitRate: 90, LongestWait: 1}
	worse := usage{Peak: large, Final: large, CPU: 2, HitRate: 80, LongestWait: 2, Errors: 1, FirstError: "-OOM no"}
	return seedResult{Seed: seed, Servers: []usage{better, worse, better}}
}

func TestSeedTargets(t *testing.T) {
	for want, change := range map[string]func(*usage){
		"":             func(u *usage) { u.Peak.Resident, u.Errors, u.FirstError = 113<<20, 1, "-OOM too" },
		"peak memory":  func(u *usage) { u.Peak.Resident = 114 << 20 },
		"final memory": func(u *usage) { u.Final.Resident = 114 << 20 },
		"CPU":          func(u *usage) { u.CPU = 1.11 },
		"hit rate":     func(u *usage) { u.HitRate = 89 },
		"errors":       func(u *usage) { u.Errors, u.FirstError = 1, "-ERR no" },
		"replication":  func(u *usage) { u.Replication = "down" },
		"expired data": func(u *usage) { u.Expired = 5.1 },
		"idle CPU":     func(u *usage) { u.IdleCPU = 1 },
	} {
		r := evenSeed(1)
		change(&r.Servers[0])
		r.judge(false)
		require.Equal(t, want, strings.Join(r.Misses, ","))
	}
}

func TestSummaryJudgesMediansAndFailures(t *testing.T) {
	var r unevenReport
	for seed, cpu := range []float64{0.5, 1, 0.7} {
		s := evenSeed(uint64(seed))
		s.Limited = true
		s.Servers[0].CPU = cpu
		r.add(s)
	}
	var out strings.Builder
	require.NoError(t, r.summarize(&out))
	require.Regexp(t, `CPU / better peer +3 +0.70 +1.00 +1\n`, out.String())
	r.Seeds[0].Limited = false
	require.ErrorIs(t, r.summarize(io.Discard), errMissed)
	r.Seeds[0] = seedResult{Failure: "crashed"}
	r.Seeds[1].Servers[0].CPU = 0.5
	require.ErrorIs(t, r.summarize(io.Discard), errMissed)
}

func TestSavedPeersMustHaveDoneTheSameWork(t *testing.T) {
	path := filepath.Join(t.TempDir(), "r.json")
	require.NoError(t, saveJSON(path, unevenReport{Generator: appgen.Version, Seeds: []seedResult{evenSeed(1)}}))
	r, err := readUnevenReport(path, []uint64{1}, false)
	require.NoError(t, err)
	require.Equal(t, evenSeed(1).Servers[1:], r.peers(1))
	_, err = readUnevenReport(path, []uint64{2}, false)
	require.ErrorContains(t, err, "seed 2")
	_, err = readUnevenReport(path, []uint64{1}, true)
	require.ErrorContains(t, err, "-quick")
}

func TestDriftIgnoresTheFirstCycle(t *testing.T) {
	stages := make([]driftSample, driftCycles*appgen.DriftCycle)
	for i := appgen.DriftCycle; i < len(stages); i++ {
		stages[i].Final.Resident = 100 << 20
	}
	require.NoError(t, summarizeDrift(io.Discard, []driftSeries{{Stages: stages}}))
	stages[len(stages)-1].Final.Resident = 120 << 20
	require.ErrorIs(t, summarizeDrift(io.Discard, []driftSeries{{Stages: stages}}), errMissed)
}
