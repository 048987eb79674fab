package cli

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/bugreport"
	"clusternode/internal/admin/memusage"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/testing/testserver"
)

func decodeJSON[T any](t *testing.T, text string) (result T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &result), text)
	return result
}

// writeReport returns the report and the text of its file.
func writeReport(t *testing.T, args ...string) (bugreport.Report, string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "report.json")
	got := run(t, append([]string{"report", "--to", path}, args...)...)
	require.Zero(t, got.status, got)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return decodeJSON[bugreport.Report](t, string(text)), string(text)
}

func TestReportFile(t *testing.T) {
	m := newMockCluster(t)
	path := filepath.Join(t.TempDir(), "report.json")
	require.Contains(t, run(t, "report", m.addrs[0], "--to", path).out, "3 of 3 nodes")
	file, err := os.Stat(path)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, file.Mode().Perm())

	require.NoError(t, os.WriteFile(path, []byte("mine"), 0o600))
	require.Contains(t, run(t, "report", m.addrs[0], "--to", path).err, "never overwrites")
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, "mine", string(text))

	m.intercept(func(string) string { return "-NOAUTH Authentication required.\r\n" })
	require.Equal(t, exitProblems, run(t, "report", m.addrs[0], "--to", path+"2").status)
	require.NoFileExists(t, path+"2")
}

func TestReportFindsAnotherNodeOfTheProfile(t *testing.T) {
	m := newMockCluster(t)
	port, err := testserver.FreePort()
	require.NoError(t, err)
	down := fmt.Sprint("127.0.0.1:", port)
	path := filepath.Join(t.TempDir(), "profile")
	require.NoError(t, os.WriteFile(path, []byte("nodes "+down+" "+m.addrs[0]), 0o600))
	for _, args := range [][]string{{"--profile", path}, {"--profile", path, down}} {
		report, _ := writeReport(t, args...)
		require.Len(t, report.Nodes, 3)
	}

	require.NoError(t, os.WriteFile(path, []byte("nodes "+m.addrs[0]), 0o600))
	require.Contains(t, run(t, "report", "--profile", path, down, "--to", path+".json").err, "unreachable")
}

// shardsReply is a reply to CLUSTER SHARDS.
func shardsReply(m *mockCluster) string {
	shards := "*1\r\n*2\r\n+nodes\r\n*3\r\n"
	for i, addr := range m.addrs[:3] {
		host, port, _ := net.SplitHostPort(addr)
		shards += fmt.Sprintf("*6\r\n+id\r\n+%040d\r\n+ip\r\n+%s\r\n+port\r\n:%s\r\n", i, host, port)
	}
	return shards
}

func TestReportWhileNodesLoad(t *testing.T) {
	m := newMockCluster(t)
	shards := shardsReply(m)
	m.intercept(func(command string) string {
		switch command {
		case "CLUSTER SHARDS":
			return shards
		case "INFO", "INFO server":
			return bulk("loading:1\r\n")
		}
		return "-LOADING canary\r\n"
	})
	report, text := writeReport(t, m.addrs[0])
	require.Len(t, report.Nodes, 3)
	for _, n := range report.Nodes {
		require.Equal(t, "1", n.Info["loading"])
		require.Contains(t, report.Missing, bugreport.Gap{Address: n.Address, What: "CLUSTER NODES", Reason: "error reply LOADING"})
	}
	require.Contains(t, text, "the findings of check")
	require.NotContains(t, text, "canary")

	// Only the first look fails, so the cluster is found through another node.
	refused := false
	m.intercept(func(command string) string {
		switch {
		case command == "CLUSTER SHARDS":
			return shards
		case command == "CLUSTER NODES" && !refused:
			refused = true
			return "-LOADING canary\r\n"
		}
		return ""
	})
	report, _ = writeReport(t, m.addrs[0])
	require.Len(t, report.Nodes, 3)
	require.Empty(t, report.Missing)
}

func TestSlowlogOfOlderNodes(t *testing.T) {
	m := newMockCluster(t)
	entry := func(id, second, micros int, key string) string {
		// Some servers have a seventh element.
		return fmt.Sprintf("*7\r\n:%d\r\n:%d\r\n:%d\r\n*2\r\n+GET\r\n%s+10.0.0.9:5\r\n+app\r\n:2\r\n", id, second, micros, bulk(key))
	}
	log := "*2\r\n" + entry(8, 2000, 11000, "a b\x1b") + entry(7, 1000, 90000, strings.Repeat("k", 500))
	slowlog := func(args ...string) ran {
		replies := []string{"-ERR syntax\r\n", log}
		m.intercept(func(command string) (reply string) {
			if command == "SLOWLOG" {
				reply, replies = replies[0], replies[1:]
			}
			return reply
		})
		return run(t, append([]string{"slowlog", m.addrs[3]}, args...)...)
	}
	got := slowlog()
	require.Regexp(t, `(?s)11\.0 ms.*GET "a b\\x1b"\s+user unknown, client 10.0.0.9:5 \(app\).*90\.0 ms.*--json has more.*do not record the user`, got.out)

	slowest := decodeJSON[monitor.SlowLog](t, slowlog("--sort", "duration", "--count", "1", "--json").out)
	require.Equal(t, 2, slowest.Matching)
	require.Len(t, slowest.Entries, 1)
	require.EqualValues(t, 90000, slowest.Entries[0].Microseconds)

	require.Equal(t, 1, decodeJSON[monitor.SlowLog](t, slowlog("--since", "1970-01-01T00:33:20.5Z", "--json").out).Matching)
	require.Contains(t, slowlog("--since", "1970-01-01T00:00:01Z").out, "start later than requested")
	require.Contains(t, slowlog("--tenant", "default").out, "are left out")
	require.Equal(t, exitUsage, slowlog("--sort", "size").status)
}

func TestSlowlogWhileNodesLoad(t *testing.T) {
	m := newMockCluster(t)
	replies := map[string]string{
		"CLUSTER NODES": "-LOADING now\r\n", "CLUSTER SHARDS": shardsReply(m),
		"SLOWLOG": "*1\r\n*10\r\n:0\r\n:9\r\n:20000\r\n*1\r\n+DEL\r\n+10.0.0.1:7000\r\n+\r\n+(superuser)\r\n+jobs\r\n+10.0.0.1:7000\r\n+\r\n",
	}
	m.intercept(func(command string) string { return replies[command] })
	got := run(t, "slowlog", m.addrs[0])
	require.Equal(t, 3, strings.Count(got.out, "replicated from 10.0.0.1:7000, tenant jobs"), got)
	report, _ := writeReport(t, m.addrs[0])
	require.Equal(t, "del", report.Nodes[0].SlowLog[0].Command, "a name that is not in the command statistics")

	m.intercept(func(command string) string {
		if command == "CLUSTER SHARDS" {
			return "-LOADING now\r\n"
		}
		return replies[command]
	})
	log := decodeJSON[monitor.SlowLog](t, run(t, "slowlog", m.addrs[0], "--json").out)
	require.Len(t, log.Entries, 1)
	require.Contains(t, log.Notes[0], "all other nodes are missing")
}

func TestMemoryCountsSkippedKeys(t *testing.T) {
	m := newMockCluster(t)
	moved := "-MOVED 1 " + m.addrs[3] + "\r\n"
	replies := map[string]string{
		"CLUSTER KEYSAMPLE": "-ERR unknown subcommand\r\n", "CLUSTER SHARDS": shardsReply(m), "INFO": bulk("db0:keys=1\r\n"),
		"MEMORY": moved, "TYPE": moved, "PTTL": moved,
	}
	loading := true // only at the first look
	m.intercept(func(command string) string {
		if command == "CLUSTER NODES" && loading {
			loading = false
			return "-LOADING now\r\n"
		}
		return replies[command]
	})
	r := decodeJSON[memusage.Result](t, run(t, "memory", m.addrs[0], "--json").out)
	require.False(t, r.Exact)
	require.Contains(t, r.Notes[0], "1 key of")
}
