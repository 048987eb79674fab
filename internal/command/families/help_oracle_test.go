//go:build oracle

package families

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/commandtest"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

// Lines of HELP that 7.2 has otherwise than the oracle, by container.
var helpDifferences = map[string]struct {
	without string // lines of the oracle that 7.2 does not have
	mark    string // the oracle
}{
	"client":  {"    * MAXAGE <maxage>\n      Kill connections older than the specified age.\n", "8"},
	"command": {"", "8"}, "config": {"", "8"}, "latency": {"", "8"}, "memory": {"", "8"}, "object": {"", "8"},
	"acl": {"", "8"}, "pubsub": {"", "8"}, "slowlog": {"", "8"}, "xgroup": {"", "8"}, "xinfo": {"", "8"},
}

// helpAdditions describe what is newer than the oracles: the start of the first line, and the number of lines.
var helpAdditions = map[string]map[string]int{
	"client":  {"CAPA ": 3, "IMPORT-SOURCE ": 2, "IMPORT-WATCH ": 2, "    * MAXAGE ": 5},
	"slowlog": {"GET <count> WITHUSER": 3},
}

// helpOwn are containers whose HELP describes what there is here; each entry
// that the oracle has too stands in its words, but for these.
var helpOwn = map[string][]string{"debug": {
	"AOF-FLUSH-SLEEP <microsec>", "CHANGE-REPL-ID", "CLUSTERLINK KILL <to|from|all> <node-id>",
	"DROP-CLUSTER-PACKET-FILTER <packet-type>", "ERROR <string>", "LOG <message>", "PAUSE-CRON <0|1>",
	"REPLICATE <command> [<arg> ...]", "COMPRESS-VALUES [ALWAYS <0|1>]",
}}

func helpText(v resp.Value) string {
	var b strings.Builder
	for _, e := range v.Elems {
		b.WriteString(e.Str + "\n")
	}
	return b.String()
}

func TestHelpAgainstOracles(t *testing.T) {
	n := commandtest.NewNode(t)
	conns := map[string]*testserver.Conn{}
	for mark, server := range commandtest.Oracles(t) {
		conn, err := testserver.Dial(server.Addr)
		require.NoError(t, err)
		t.Cleanup(func() { conn.Close() })
		conns[mark] = conn
	}
	for _, s := range n.Ctx.Env.Table.Commands() {
		if len(s.Subs) == 0 || s.Name == "cluster" { // CLUSTER HELP wants cluster mode
			continue
		}
		if s.Name == "commandlog" || s.Name == "hotkeys" { // newer than the oracles
			continue
		}
		if s.Name == "script" || s.Name == "function" || s.Name == "module" { // the descriptions are our own
			ours, theirs := AskNode(n, t, conns["8"], s.Name, "HELP")
			require.Equal(t, helpSubcommands(theirs), slices.DeleteFunc(helpSubcommands(ours), func(name string) bool { return name == "SHOW" })) // Valkey's
			continue
		}
		if own, ok := helpOwn[s.Name]; ok {
			ours, theirs := AskNode(n, t, conns["7"], s.Name, "HELP")
			require.Subset(t, append(helpSubcommands(theirs), "COMPRESS-VALUES"), helpSubcommands(ours)) // only ours
			for _, entry := range helpEntries(helpText(ours)) {
				name, _, _ := strings.Cut(entry, "\n")
				if !slices.Contains(own, name) && name != "HELP" {
					require.Contains(t, helpText(theirs), entry, s.Name)
				}
			}
			continue
		}
		d, ok := helpDifferences[s.Name]
		require.True(t, ok, "%s has no HELP to compare", s.Name)
		ours, theirs := AskNode(n, t, conns[d.mark], s.Name, "HELP")
		for first, lines := range helpAdditions[s.Name] {
			i := slices.IndexFunc(ours.Elems, func(line resp.Value) bool { return strings.HasPrefix(line.Str, first) })
			require.GreaterOrEqual(t, i, 0, first)
			ours.Elems = slices.Delete(ours.Elems, i, i+lines)
		}
		want := strings.Replace(helpText(theirs), d.without, "", 1)
		require.Equal(t, want, helpText(ours), s.Name)
	}
}

// helpEntries splits a help text into its subcommands, without the first line.
func helpEntries(text string) (out []string) {
	for _, l := range strings.SplitAfter(text, "\n")[1:] {
		if strings.HasPrefix(l, " ") {
			out[len(out)-1] += l
		} else if l != "" {
			out = append(out, l)
		}
	}
	return out
}

// helpSubcommands lists the subcommands that a HELP reply describes.
func helpSubcommands(help resp.Value) (names []string) {
	for _, entry := range helpEntries(helpText(help)) {
		names = append(names, strings.Fields(entry)[0])
	}
	return names
}
