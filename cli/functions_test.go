package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/dumpconv"
	"clusternode/internal/admin/topology"
)

// answerFunction sets the next replies to FUNCTION. After them the command is unknown.
func (m *mockCluster) answerFunction(replies ...string) {
	m.intercept(func(command string) (reply string) {
		if command != "FUNCTION" {
			return ""
		}
		if len(replies) == 0 {
			return "-ERR unknown command 'FUNCTION'\r\n"
		}
		reply, replies = replies[0], replies[1:]
		return reply
	})
}

func TestNodesWithoutFunctionCommand(t *testing.T) {
	m := newMockCluster(t)
	oneLibrary := "*1\r\n*4\r\n" + bulk("library_name") + bulk("lib") + bulk("library_code") + bulk("code")

	m.answerFunction("*0\r\n")
	require.Zero(t, run(t, "check", m.addrs[0]).status)

	m.answerFunction(oneLibrary)
	got := run(t, "check", m.addrs[0], "--json")
	require.Equal(t, exitProblems, got.status)
	require.Contains(t, got.out, topology.KindFunctions)

	m.answerFunction(oneLibrary, "-NOPERM no\r\n")
	got = run(t, "check", m.addrs[0])
	require.Zero(t, got.status)
	require.Contains(t, got.out, "were not compared")

	m.answerFunction(oneLibrary)
	require.Contains(t, run(t, "add-node", m.addrs[3], m.addrs[0]).err, `the node was not added, because function library "lib"`)

	probes := 2 * len(dumpconv.Versions)
	m.intercept(func(command string) string {
		if command == "RESTORE" && probes > 0 {
			probes--
			return "-ERR Bad data format\r\n"
		}
		return map[string]string{"FUNCTION": "-ERR unknown command 'FUNCTION'\r\n"}[command]
	})
	got = run(t, "restore", m.addrs[0], "--from", "../testdata/rdb/redis7.rdb", "--yes")
	require.Contains(t, got.out, "keys restored")
	require.Contains(t, got.err, "#!lua name=mylib")
}
