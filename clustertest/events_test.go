//go:build integration

package clustertest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/clustertest"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
)

func TestClusterEvents(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{
		Replicas: 1, NodeTimeout: 2 * time.Second, Directives: []string{"--cluster-durability", "async"},
	})
	a, b, seed := c.Owner("b"), c.Owner("c"), c.Owner("a")
	run := func(args ...string) (int, string) {
		var out bytes.Buffer
		status := cli.Run(t.Context(), args, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
		return status, out.String()
	}
	timeline := func(t require.TestingT) (lines string) {
		status, out := run("events", seed.Addr(), "--json")
		require.Zero(t, status, out)
		var result struct{ Events []overview.Event }
		require.NoError(t, json.Unmarshal([]byte(out), &result))
		for _, e := range result.Events {
			lines += fmt.Sprintf("%s: %s %s\n", e.Kind, e.Text, e.Cause)
		}
		return lines
	}
	expect := func(format string, args ...any) {
		t.Helper()
		poll.Passes(t, func(t *poll.Attempt) {
			assert.Regexp(t, fmt.Sprintf(format, args...), timeline(t))
		})
	}
	require.NotContains(t, timeline(t), "migration")

	c.MoveSlots(a, b, 600)
	expect(`slot-migration: 600 slots \(.*\) moved from %s to %s. Moved by atomic slot migration.`, a.Addr(), b.Addr())
	status, out := run("reshard", a.Addr(), "--from", b.Addr(), "--to", a.Addr(), "--slots", "20", "--key-by-key", "--yes")
	require.Zero(t, status, out)
	expect(`slot-migration: 20 slots \(.*\) moved from %s to %s. Moved by CLUSTER SETSLOT NODE.`, b.Addr(), a.Addr())

	replica := c.ReplicaOf(a)
	replica.Failover()
	expect(`election: %s replaced %s as primary in epoch \d+. CLUSTER FAILOVER was run on it.`, replica.Addr(), a.Addr())
	c.AwaitWhole()

	replica.Kill()
	expect(`failure: Primary %s failed. It did not reply for the node timeout of 2000 ms`, replica.Addr())
	expect(`election: %s replaced %s as primary in epoch \d+. Primary %[2]s had failed.`, a.Addr(), replica.Addr())
	expect(`election: %s replaced %s as primary`, replica.Addr(), a.Addr()) // it outlives the node that acted
	replica.Restart()
	expect(`recovery: %s is reachable again. It has restarted.`, replica.Addr())
}
