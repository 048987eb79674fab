package cli

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

// recommended returns the arguments of the commands that a text recommends.
func recommended(text string) (commands []string) {
	for line := range strings.Lines(text) {
		if args, ok := strings.CutPrefix(line, commandIndent+"clusternode cluster "); ok {
			commands = append(commands, strings.TrimSpace(args))
		}
	}
	return commands
}

func TestAdviceForUnreachableNodes(t *testing.T) {
	for name, c := range map[string]struct {
		down   string
		err    error
		linked bool
		want   []string
	}{
		"primary with replicas":      {down: "a", want: []string{"failover s:1 --force"}},
		"best replica is down too":   {down: "as", want: []string{"failover r:1 --force"}},
		"no majority":                {down: "ab", want: []string{"failover s:1 --takeover"}},
		"primary without replicas":   {down: "b", want: []string{"fix a:1 --fix-with-unreachable-primaries"}},
		"replica":                    {down: "r", want: []string{"del-node a:1 r"}},
		"running, with an error":     {down: "a", err: &client.ReplyError{Addr: "a:1", Text: "LOADING"}},
		"unreachable only from here": {down: "a", linked: true},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := []*node{member(t, "a", "0-99"), member(t, "b", "100-199"), member(t, "c", "200-16383"), member(t, "r", ""), member(t, "s", "")}
			for i, r := range nodes[3:] {
				r.Flags, r.Primary, r.offset = []string{"slave"}, "a", int64(i)
			}
			for _, n := range nodes {
				if strings.Contains(c.down, n.ID) {
					n.conn, n.err, n.Linked = nil, net.ErrClosed, c.linked
					if c.err != nil {
						n.err = c.err
					}
				}
			}
			var got []string
			for _, p := range agree(nodes...).problems() {
				got = append(got, recommended(p.Text)...)
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestRecommendedCommandsKeepConnectionOptions(t *testing.T) {
	o := options{who: client.Credentials{User: "o'neil", Password: "secret"}, tls: tlsOptions{on: true, cacert: "my ca.crt"}}
	line := func(env string) []string {
		return recommended(commandLine(connectionFlags(o, func(string) string { return env }), "fix", "[::1]:7000"))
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
