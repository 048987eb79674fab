package assess

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func startOurs(t *testing.T, args ...string) *testserver.Server {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return testserver.Start(t, bin, testserver.Options{Args: args})
}

// do runs commands that are separated by semicolons, each on a new connection, and returns the last reply.
func do(t *testing.T, s *testserver.Server, commands string) (reply string) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		v, err := s.Do(strings.Fields(command)...)
		require.NoError(t, err, command)
		reply = v.Str
	}
	return reply
}

// assessAs runs Assess without a rate limit, as a user with all permissions except for the rules.
func assessAs(t *testing.T, s *testserver.Server, rules string, o Options) *Report {
	t.Helper()
	do(t, s, "ACL SETUSER assess reset on >secret ~* &* +@all "+rules)
	o.Source = s.Addr
	o.Rate = 1e9
	o.Progress = func(int) (func(int), func()) { return func(int) {}, func() {} }
	report, err := Assess(&topology.Access{Ctx: t.Context(), Who: client.Credentials{User: "assess", Password: "secret"}}, o)
	require.NoError(t, err)
	return report
}

// realMemory copies a server into a new node, and returns what the data takes there.
func realMemory(t *testing.T, source *testserver.Server) float64 {
	node := startOurs(t)
	defer node.Kill()
	used := func() int64 {
		info := do(t, node, "INFO memory")
		return client.InfoNumber(info, "used_memory") - client.InfoNumber(info, "mem_replication_backlog") - client.InfoNumber(info, "mem_clients_normal")
	}
	empty := used()
	do(t, source, "CONFIG SET repl-diskless-sync-delay 0")
	do(t, node, "REPLICAOF 127.0.0.1 "+strconv.Itoa(source.Port))
	poll.Until(t, func() bool { return strings.Contains(do(t, node, "INFO replication"), "master_link_status:up") })
	return float64(used() - empty)
}

// checkEstimates assesses a data set with and without the commands that make it easy.
func checkEstimates(t *testing.T, source *testserver.Server, set dataSet, keys int) {
	load(t, source.Addr, func(l *loader) { set.fill(l, keys) })
	want := realMemory(t, source)
	for _, rules := range []string{"", "-dump -memory -object -config"} {
		began := time.Now()
		m := assessAs(t, source, rules, Options{ScanTime: time.Hour}).Memory
		t.Logf("%q: real %.1f MiB, error %+.1f%%, reliable %v, %d keys in %v", rules, want/(1<<20), 100*(float64(m.Bytes)/want-1), m.Reliable, m.ScannedKeys, time.Since(began).Round(time.Millisecond))
		assert.InEpsilon(t, want, m.Bytes, 0.15, "%q: %+v", rules, m.Types)
	}
}

func TestEstimateIsWithin15Percent(t *testing.T) {
	testrun.Tier3(t)
	for _, set := range dataSets {
		t.Run(set.name, func(t *testing.T) {
			t.Parallel() // Most of the time is the pauses between batches.
			checkEstimates(t, startOurs(t), set, 20_000)
		})
	}
}

func TestIncompleteScanAccountsForMissedKeys(t *testing.T) {
	testrun.Tier2(t)
	source := startOurs(t)
	load(t, source.Addr, func(l *loader) {
		dataSets[0].fill(l, 30_000)
		l.do("SETRANGE huge 40000000 x")
	})
	report := assessAs(t, source, "", Options{ScanTime: time.Nanosecond})
	require.Less(t, report.Memory.ScannedKeys, int64(1000))
	require.InEpsilon(t, realMemory(t, source), report.Memory.Bytes, 0.15)
	require.Contains(t, gapsOf(report), "the types and sizes of all keys")
	if foundHuge := report.Memory.LargestKey > 1<<20; !foundHuge {
		require.False(t, report.Memory.Reliable)
		require.Contains(t, gapsOf(report), memoryGap)
	}
}

func gapsOf(r *Report) (what []string) {
	for _, gap := range r.Unknown {
		what = append(what, gap.What)
	}
	return what
}
