package timeline

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/overview"
)

func entry(id, node string) Entry { return Entry{ID: id, Event: overview.Event{Node: node}} }

func ids(entries []Entry) (list []string) {
	for _, e := range entries {
		list = append(list, e.ID)
	}
	return list
}

func TestSince(t *testing.T) {
	var l Log
	l.Record(10, entry("a", ""))
	l.Record(20, entry("b", ""))
	l.Record(30, entry("a", "updated"))
	l.Record(5, entry("c", "")) // the clock has gone back
	require.Equal(t, []string{"b", "a", "c"}, ids(l.Since(20)))
	require.Equal(t, []string{"a", "c"}, ids(l.Since(21)))
	require.Empty(t, l.Since(31))
	require.Equal(t, Entry{ID: "a", Updated: 30, Event: overview.Event{Time: 10, Node: "updated"}}, l.Since(30)[0])
	l.Clear()
	require.Empty(t, l.Since(0))
}

func TestFlappingNodeKeepsOtherEvents(t *testing.T) {
	var l Log
	l.Record(1, entry("old", "other"))
	for i := range Capacity + 100 {
		l.Record(2, entry(strconv.Itoa(i), "flapping"))
	}
	all := ids(l.Since(0))
	require.Len(t, all, Capacity)
	require.Equal(t, []string{"old", "101"}, all[:2])
}

func TestOldestEventsAreDropped(t *testing.T) {
	var l Log
	for i := range Capacity + 10 {
		l.Record(1, entry(strconv.Itoa(i), strconv.Itoa(i)))
	}
	all := ids(l.Since(0))
	require.Len(t, all, Capacity)
	require.Equal(t, "10", all[0])
}
