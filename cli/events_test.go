package cli

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/overview"
)

// wireEvent is an element of a reply to CLUSTER EVENTS, with a field of a later release.
func wireEvent(id string, time, updated, rank int, cause string) string {
	var b strings.Builder
	for _, s := range []string{"id", id, "kind", "election", "node", id, "text", "Event " + id + ".", "cause", cause} {
		b.WriteString(bulk(s))
	}
	return fmt.Sprintf("*18\r\n%s+time\r\n:%d\r\n+updated\r\n:%d\r\n+rank\r\n:%d\r\n+later\r\n*0\r\n", b.String(), time, updated, rank)
}

func wireEvents(events ...string) string {
	return fmt.Sprintf("*%d\r\n%s", len(events), strings.Join(events, ""))
}

func TestEventsNotes(t *testing.T) {
	const unknown = "-ERR unknown subcommand 'EVENTS'. Try CLUSTER HELP.\r\n"
	m := newMockCluster(t)
	scope := bulk("all")
	events := func(replies []string, args ...string) ran {
		m.intercept(func(command string) (reply string) {
			if command == "CLUSTER EVENTS" {
				reply, replies = replies[0], replies[1:]
			}
			if command == "CLUSTER EVENTS SCOPE" {
				reply = scope
			}
			return reply
		})
		return run(t, append([]string{"events", m.addrs[0]}, args...)...)
	}
	two := wireEvents(wireEvent("2", 2000, 2000, 0, "Later."), wireEvent("1", 1000, 3000, 0, "Earlier."))

	got := events([]string{unknown, two, "-NOPERM no\r\n"})
	require.Zero(t, got.status, got.err)
	require.Regexp(t, `(?s)Event 1\.\s+Earlier\..*Event 2\.\s+Later\.`, got.out)
	require.Contains(t, got.out, "not supported")
	require.Contains(t, got.out, "NOPERM")

	got = events([]string{two, two, disconnect, disconnect, disconnect}, "--json")
	var result eventsResult
	require.NoError(t, json.Unmarshal([]byte(got.out), &result))
	require.Len(t, result.Events, 2)
	require.Equal(t, overview.Event{Time: 1000, Kind: overview.EventElection, Node: "1", Text: "Event 1.", Cause: "Earlier."}, result.Events[0])
	require.Len(t, result.Notes, 1)

	scope = "-ERR syntax error\r\n"
	got = events([]string{two, two, two}, "--since", "1970-01-01T00:00:02Z", "--kind", "election,flush")
	require.Zero(t, got.status, got.err)
	require.Contains(t, got.out, "Event 2.")
	require.NotContains(t, got.out, "Event 1.")
	require.Contains(t, got.out, "0.4.0")
	require.Equal(t, exitProblems, events([]string{two, two, two}, "--kind", "flush").status)
	require.Contains(t, events(nil, "--kind", "flushes").err, "not a kind of event")

	got = events([]string{unknown, unknown, unknown})
	require.Equal(t, exitProblems, got.status)
	require.Equal(t, 1, strings.Count(got.err, "not supported"), got.err)
}
