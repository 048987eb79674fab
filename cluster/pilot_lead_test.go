package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/autopilot"
	"clusternode/internal/indexstate"
)

func TestPilotPausesAfterRepeatedFailures(t *testing.T) {
	m := lone(nil)
	doc := pilotDocument{step: autopilot.Step{Kind: autopilot.Assign, Node: m.ID()}}
	doc.step.Slots.Add(1)
	m.pilot.failStep("the disk is full.")
	require.False(t, m.pilot.endStep(&doc), "the failure may be the first sign of a crash")

	m.at(time.Hour)
	for range maxFailures {
		require.Empty(t, doc.paused)
		require.True(t, m.pilot.endStep(&doc))
	}
	require.Regexp(t, `^3 steps failed in a row\. The last was: Assigning .* The cause: the disk is full\.$`, doc.paused)
}

func TestPilotWaitsForIndexesWithoutFailing(t *testing.T) {
	h := newManualFailoverShard(t)
	plan := autopilot.Plan{Step: autopilot.Step{Kind: autopilot.Failover, Node: h.replica.m.ID(), Target: h.primary.m.ID()}}
	ap := &h.primary.m.pilot
	require.Equal(t, plan, ap.awaitIndexes(plan))
	h.setIndexes(h.replica, indexstate.Restoring)
	require.Contains(t, ap.awaitIndexes(plan).WaitsFor, "search indexes")

	doc := pilotDocument{step: plan.Step}
	ap.boots = ap.stepBoots()
	require.True(t, ap.endStep(&doc), "a step that has begun is planned again")
	require.Zero(t, doc.failures)
}
