package cli

import (
	"bufio"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/resp"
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

func readReply(t *testing.T, wire string) resp.Value {
	v, err := resp.ReadValue(bufio.NewReader(strings.NewReader(wire)), resp.DefaultReplyLimits)
	require.NoError(t, err)
	return v
}

func TestEventLogMerges(t *testing.T) {
	var l eventLog
	require.Equal(t, []overview.Event{}, l.newest(10))
	add := func(node string, events ...string) (causes []string) {
		l.add(node, readReply(t, wireEvents(events...)))
		for _, e := range l.newest(10) {
			causes = append(causes, e.Cause)
		}
		return causes
	}
	require.Equal(t, []string{"second", "seen"}, add("a", wireEvent("1", 10, 10, 0, "seen"), wireEvent("2", 10, 10, 0, "second")))
	require.Equal(t, []string{"second", "seen"}, add("b", wireEvent("1", 11, 11, 0, "seen later")))
	require.Equal(t, []string{"second", "seen first"}, add("c", wireEvent("1", 9, 9, 0, "seen first")))
	require.Equal(t, []string{"done", "second"}, add("d", wireEvent("1", 12, 12, 2, "done")))
	require.Equal(t, []string{"more done", "second"}, add("d", wireEvent("1", 12, 20, 2, "more done")))
	require.Equal(t, []string{"more done", "second"}, add("c", wireEvent("1", 9, 21, 0, "more seen")))
	require.Len(t, l.newest(1), 1)

	l.add("d", readReply(t, "-LOADING\r\n"))
	require.Equal(t, []string{"CLUSTER", "EVENTS", "SINCE", "20"}, l.command("d"))
	require.Equal(t, []string{"more done", "second"}, add("d"), "the node has restarted")
	require.Equal(t, []string{"CLUSTER", "EVENTS"}, l.command("d"))
}

func TestEventLogIsBounded(t *testing.T) {
	var l eventLog
	batch := func(first int) resp.Value {
		var events []string
		for i := first; i < first+20; i++ {
			events = append(events, wireEvent(strconv.Itoa(i), i, i, 0, ""))
		}
		return readReply(t, wireEvents(events...))
	}
	same := batch(1)
	for node := range 500 {
		l.add(strconv.Itoa(node), same)
	}
	require.Len(t, l.byID, 20)
	for first := 21; first < maxMergedEvents+100; first += 20 {
		l.add("0", batch(first))
	}
	require.Len(t, l.byID, maxMergedEvents)
	require.EqualValues(t, maxMergedEvents+100, l.newest(1)[0].Time)
}

func FuzzEventLog(f *testing.F) {
	f.Add(wireEvents(wireEvent("1", 1, 2, 0, "\x1b\xff"), wireEvent("1", 1, 3, 2, "x")))
	f.Add("*2\r\n%1\r\n+id\r\n_\r\n*1\r\n:1\r\n")
	f.Fuzz(func(t *testing.T, wire string) {
		v, err := resp.ReadValue(bufio.NewReader(strings.NewReader(wire)), resp.DefaultReplyLimits)
		if err != nil {
			return
		}
		var l eventLog
		l.add("a", v)
		for _, e := range l.newest(maxMergedEvents) {
			text := string(e.Kind) + e.Node + e.Text + e.Cause
			require.Equal(t, safetext.Line(text), text)
			require.Positive(t, e.Time)
		}
	})
}

func TestEventsNotes(t *testing.T) {
	const unknown = "-ERR unknown subcommand 'EVENTS'. Try CLUSTER HELP.\r\n"
	m := newMockCluster(t)
	events := func(replies []string, args ...string) ran {
		m.intercept(func(command string) (reply string) {
			if command == "CLUSTER EVENTS" {
				reply, replies = replies[0], replies[1:]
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

	got = events([]string{unknown, unknown, unknown})
	require.Equal(t, exitProblems, got.status)
	require.Equal(t, 1, strings.Count(got.err, "not supported"), got.err)
}
