//go:build linux

package main

import (
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestYardsticksAreNotPeersAndAllLossesAreListed(t *testing.T) {
	r := &Report{Order: []string{"ours", "peer"}, Servers: map[string]string{baselineName: "version 0.3.0, io-threads 1"}, out: io.Discard}
	for range minRounds {
		for name, peer := range map[string]float64{"SET 64 B": 8, "INFO": 2, "rare": 1} {
			r.add(Row{Section: "ops: server CPU", Case: name, Unit: "us", Less: true,
				Values: map[string]float64{"ours": 4, "peer": peer, floorName: 1, baselineName: 2}})
		}
	}
	r.finishSection()
	require.Contains(t, r.table(), "| SET 64 B | µs | 4.00 | 8.00 | *0.50* (0.50–0.50) | 4.00 (4.00–4.00) |\n")
	require.Contains(t, r.table(), "does not show: [1](")
	require.Contains(t, r.table(), "version 0.3.0. Of all 3 comparisons, clusternode wins 0 and loses 3")
	require.Contains(t, r.page(), "| ops: server CPU; rare | µs | 4.00 | 1.00 | **4.00** (4.00–4.00) |\n")
	require.Contains(t, r.page(), "| ops: server CPU; SET 64 B | µs | 4.00 | 2.00 | **2.00** (2.00–2.00) |\n")
}

func TestUpdateClearsTheFailuresOfRepeatedSections(t *testing.T) {
	r := &Report{Failures: []string{"sync: EOF", "ops: EOF"}}
	require.NoError(t, r.update(&Report{Placement: map[string]string{"sync": placement{}.String()}}))
	require.Equal(t, []string{"ops: EOF"}, r.Failures)
	require.Contains(t, r.provenance(), "1 section failed")
}
