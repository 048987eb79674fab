package assess

import (
	"encoding/json"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/managed"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestManagedServices(t *testing.T) {
	testrun.Tier2(t)
	checkManagedServices(t, startOurs(t, "--enable-debug-command", "yes"))
}

// checkManagedServices also shows that assess changes nothing, and does not take its own commands for the application's.
func checkManagedServices(t *testing.T, source *testserver.Server) {
	load(t, source.Addr, func(l *loader) {
		for kind := range 5 {
			l.collection(kind, l.text(8), 3000, 20)
		}
		l.do("SET name private-value")
	})
	before := do(t, source, "DEBUG DIGEST")
	want := assessAs(t, source, "", Options{})
	require.Equal(t, "PSYNC", want.Method)
	require.Empty(t, want.Unknown)
	require.Subset(t, []string{"note without-effect", "note not-carried"}, namesOf(want.Findings)) // Valkey has other defaults.
	for _, service := range managed.Services() {
		got := assessAs(t, source, strings.Join(service.Rules()[3:], " "), Options{Monitor: time.Millisecond})
		require.True(t, got.OK, service.Name)
		require.Contains(t, got.Method, "SCAN", service.Name)
		require.Equal(t, NotNeeded, got.Placement.Pinned, service.Name)
		require.InEpsilon(t, want.Memory.Bytes, got.Memory.Bytes, 0.05, service.Name)
		require.Equal(t, service.Denies("config|get"), strings.Contains(strings.Join(gapsOf(got), ";"), "the settings"), service.Name)
		require.Equal(t, service.Denies("monitor"), strings.Contains(strings.Join(gapsOf(got), ";"), "MONITOR"), service.Name)
		text, err := json.Marshal(got)
		require.NoError(t, err)
		require.NotContains(t, string(text), "private-value")
	}
	require.Equal(t, want.Findings, assessAs(t, source, "", Options{}).Findings)
	require.Equal(t, before, do(t, source, "DEBUG DIGEST"))
}

func TestSourceThatAllowsOnlyInfo(t *testing.T) {
	source := startOurs(t)
	do(t, source, "SETRANGE k 9000000 x")
	report := assessAs(t, source, "-@all +info +dbsize", Options{})
	require.False(t, report.OK)
	require.Contains(t, namesOf(report.Findings), "problem permissions")
	require.False(t, report.Memory.Reliable)
	require.InEpsilon(t, 9e6, report.Memory.Bytes, 0.5)
	require.Subset(t, gapsOf(report), []string{memoryGap, "the settings"})
}

func TestMonitorFindsCallsAcrossSlots(t *testing.T) {
	testrun.Tier2(t)
	checkMonitor(t, startOurs(t))
}

func checkMonitor(t *testing.T, source *testserver.Server) {
	conn, err := client.DialOnce(t.Context(), source.Addr, client.Credentials{})
	require.NoError(t, err)
	var application sync.WaitGroup
	defer application.Wait()
	defer conn.Close()
	application.Go(func() {
		for err := error(nil); err == nil; {
			_, err = conn.All([]string{"MULTI"}, []string{"SET", "private-a", "private-value"}, []string{"INCR", "private-b"}, []string{"EXEC"},
				[]string{"EVAL", "return redis.call('GET', 'private-b')", "1", "private-a"}, []string{"SUNION", "{a}1", "{a}2"})
		}
	})
	report := assessAs(t, source, "", Options{Monitor: time.Second})
	require.Equal(t, Needed, report.Placement.Pinned)
	require.Len(t, report.Placement.CrossSlot, 2)
	require.Positive(t, report.Placement.CrossSlot["exec"])
	require.Positive(t, report.Placement.CrossSlot["eval"])
	text, err := json.Marshal(report)
	require.NoError(t, err)
	require.NotContains(t, string(text), "private")
}

func TestClusterWithAHashTag(t *testing.T) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	nodes := testserver.StartCluster(t, bin, 2, "--cluster-node-timeout", "60000")
	load(t, nodes[1].Addr, func(l *loader) {
		for i := range 3000 {
			l.do("SETRANGE {a}%d 3000 x", i)
		}
	})
	do(t, nodes[0], "SET b 1; ACL SETUSER assess on >secret ~* &* +@all")
	report := assessAs(t, nodes[1], "", Options{})
	require.EqualValues(t, 3001, report.Source.Keys)
	require.Equal(t, NotNeeded, report.Placement.Pinned)
	require.InEpsilon(t, report.Memory.Bytes, report.Size.ShardData, 0.1)
	require.Equal(t, []string{"warning slot", "note not-carried"}, namesOf(report.Findings)) // The test cluster has its own timeouts.

	source := startOurs(t)
	do(t, source, "SET a 1; RENAME a b; SWAPDB 1 2")
	access := &topology.Access{Ctx: t.Context()}
	warnings := Warnings(access, Move{Source: source.Addr, Target: nodes[0].Addr})
	require.Len(t, warnings, 2)
	require.Contains(t, warnings[0], "SWAPDB (1 call)")
	require.Contains(t, warnings[1], "RENAME (1 call)")
	require.Empty(t, Warnings(access, Move{Source: source.Addr, Target: startOurs(t).Addr}))
	source.Kill()
	require.Contains(t, Warnings(access, Move{Source: source.Addr, Target: nodes[0].Addr})[0], "could not be checked")
}
