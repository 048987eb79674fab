//go:build linux && integration && !race

package main

import (
	"io"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/bench/internal/sweep"
	"clusternode/internal/testing/testrun"
)

// TestSweepSmoke fails if a command has no workload or reason, or if a workload gets an error or misses its data.
func TestSweepSmoke(t *testing.T) {
	testrun.Tier3(t)
	c := &config{rounds: 1, each: time.Millisecond, sweepSeed: 1, only: regexp.MustCompile(`\((1|100) short`)}
	require.NoError(t, c.find("clusternode", "self", "", nil))
	c.report = &Report{out: io.Discard}
	require.NoError(t, c.sweep())
	var want []string
	for _, sc := range sweep.Cases(1) {
		if c.only.MatchString(sc.Name()) {
			want = append(want, sc.Name())
		}
	}
	require.Len(t, c.report.pending, len(want))
}
