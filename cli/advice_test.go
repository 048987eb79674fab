package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// recommended returns the arguments of the commands that a text recommends.
func recommended(text string) (commands []string) {
	for line := range strings.Lines(text) {
		if args, ok := strings.CutPrefix(line, topology.CommandIndent+"clusternode cluster "); ok {
			commands = append(commands, strings.TrimSpace(args))
		}
	}
	return commands
}

func TestRecommendedCommandsKeepConnectionOptions(t *testing.T) {
	o := options{who: client.Credentials{User: "o'neil", Password: "secret"}, tls: tlsOptions{on: true, cacert: "my ca.crt"}}
	line := func(env string) []string {
		return recommended(topology.CommandLine(connectionFlags(o, func(string) string { return env }), "fix", "[::1]:7000"))
	}
	require.Equal(t, []string{`fix --user 'o'\''neil' --askpass --tls --cacert 'my ca.crt' '[::1]:7000'`}, line(""))
	require.NotContains(t, line("secret")[0], "--askpass")
}

func TestCallExplainsErrors(t *testing.T) {
	m := newMockCluster(t)
	for reply, want := range map[string]string{
		"MOVED 5 127.0.0.1:1": "MOVED is expected for a command with a key",
		"READONLY You can't write against a read only replica.": "--only-primaries",
	} {
		m.intercept(func(command string) string { return map[string]string{"SET": "-" + reply + "\r\n"}[command] })
		got := run(t, "call", m.addrs[0], "SET", "k", "v")
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.out, m.addrs[0]+": "+reply+"\n")
		require.Contains(t, got.err, want)
	}
}

func TestAdviceFitsTheError(t *testing.T) {
	m := newMockCluster(t)
	for _, c := range []struct {
		command, reply string
		args           []string
		want, wrong    string
	}{
		{"INFO", "NOAUTH Authentication required.", []string{"import", m.addrs[0], "--from", m.addrs[3]}, "--from-pass", "REDISCLI_AUTH"},
		{"CLUSTER NODES", "NOAUTH Authentication required.", []string{"failover", m.addrs[2]}, "REDISCLI_AUTH", "failed primary"},
		{"CLUSTER SLOT-STATS", "NOPERM no permissions", []string{"rebalance", m.addrs[0], "--by", "load"}, "NOPERM", "version"},
		{"", "", []string{"add-node", m.addrs[0], m.addrs[3]}, "The first address must be the new node", "FLUSHALL"},
	} {
		m.intercept(func(command string) string { return map[string]string{c.command: "-" + c.reply + "\r\n"}[command] })
		got := run(t, c.args...)
		require.Equal(t, exitProblems, got.status)
		require.Contains(t, got.err, c.want)
		require.NotContains(t, got.err, c.wrong)
	}
}
