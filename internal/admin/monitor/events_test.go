package monitor

import (
	"bufio"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/safetext"
	"clusternode/internal/overview"
	"clusternode/internal/timeline"
	"clusternode/resp"
)

func readReply(t *testing.T, wire string) resp.Value {
	v, err := resp.ReadValue(bufio.NewReader(strings.NewReader(wire)), resp.DefaultReplyLimits)
	require.NoError(t, err)
	return v
}

func TestEventLogMerges(t *testing.T) {
	var l EventLog
	require.Equal(t, []overview.Event{}, l.Newest(10))
	add := func(node string, events ...string) (causes []string) {
		l.Add(node, readReply(t, wireEvents(events...)))
		for _, e := range l.Newest(10) {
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
	require.Len(t, l.Newest(1), 1)

	l.Add("d", readReply(t, "-LOADING\r\n"))
	require.Equal(t, []string{"CLUSTER", "EVENTS", "SINCE", "20"}, l.Command("d"))
	require.Equal(t, []string{"more done", "second"}, add("d"), "the node has restarted")
	require.Equal(t, []string{"CLUSTER", "EVENTS"}, l.Command("d"))
}

func TestEventLogIsBounded(t *testing.T) {
	var l EventLog
	batch := func(first int) resp.Value {
		var events []string
		for i := first; i < first+20; i++ {
			events = append(events, wireEvent(strconv.Itoa(i), i, i, 0, ""))
		}
		return readReply(t, wireEvents(events...))
	}
	same := batch(1)
	for node := range 500 {
		l.Add(strconv.Itoa(node), same)
	}
	require.Len(t, l.byID, 20)
	for first := 21; first < MaxMergedEvents+100; first += 20 {
		l.Add("0", batch(first))
	}
	require.Len(t, l.byID, MaxMergedEvents)
	require.EqualValues(t, MaxMergedEvents+100, l.Newest(1)[0].Time)
}

func FuzzEventLog(f *testing.F) {
	f.Add(wireEvents(wireEvent("1", 1, 2, 0, "\x1b\xff"), wireEvent("1", 1, 3, 2, "x")))
	f.Add("*2\r\n%1\r\n+id\r\n_\r\n*1\r\n:1\r\n")
	f.Fuzz(func(t *testing.T, wire string) {
		v, err := resp.ReadValue(bufio.NewReader(strings.NewReader(wire)), resp.DefaultReplyLimits)
		if err != nil {
			return
		}
		var l EventLog
		l.Add("a", v)
		for _, e := range l.Newest(MaxMergedEvents) {
			text := string(e.Kind) + e.Node + e.Text + e.Cause
			require.Equal(t, safetext.Line(text), text)
			require.Positive(t, e.Time)
		}
	})
}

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

func bulk(text string) string { return fmt.Sprintf("$%d\r\n%s\r\n", len(text), text) }

func TestEqualChangesOfNodesAreOneEvent(t *testing.T) {
	var l EventLog
	flush := func(node, user string, time int64) {
		var w resp.Writer
		change := overview.Change{User: user, Client: fmt.Sprint("192.0.2.1:", time)}
		event := overview.Event{Time: time, Kind: overview.EventFlush, Node: node, Text: "FLUSHALL", Change: change}
		timeline.WriteReply(&w, []timeline.Entry{{ID: fmt.Sprint(node, time), Updated: time, Event: event}})
		for range 2 { // SINCE repeats the last event
			l.Add(node, readReply(t, string(w.Buf)))
		}
	}
	summary := func(n int) (lines []string) {
		for _, e := range l.Newest(n) {
			lines = append(lines, fmt.Sprint(e.Kind, " ", e.Time, " ", e.Nodes))
		}
		return lines
	}
	l.Add("a", readReply(t, wireEvents(wireEvent("1", 1, 1, 0, ""))))
	flush("a", "ann", 101)
	flush("a", "ann", 200)
	flush("b", "ann", 100)
	flush("b", "ann", 201)
	flush("c", "bob", 202)
	flush("c", "ann", 9000)
	require.Equal(t, []string{"flush 9000 1", "flush 202 1", "flush 200 2", "flush 100 2", "election 1 0"}, summary(10))
	require.Equal(t, []string{"flush 9000 1", "flush 202 1", "election 1 0"}, summary(2))
	l.ForgetChanges()
	require.Equal(t, []string{"election 1 0"}, summary(10))
	require.Equal(t, []string{"CLUSTER", "EVENTS"}, l.Command("a"))
}
