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

func TestFloodsOfChangesKeepOtherEvents(t *testing.T) {
	var l Log
	record := func(id string, kind overview.EventKind, user, tenant string) {
		l.Record(1, Entry{ID: id, Event: overview.Event{Kind: kind, Text: id, Change: overview.Change{User: user, Tenant: tenant, Client: "c"}}})
	}
	l.Record(1, entry("failure", "n"))
	record("setting", overview.EventSetting, "admin", "")
	record("flush", overview.EventFlush, "admin", "")
	record("quiet tenant", overview.EventFlush, "quiet", "quiet")
	for i := range Capacity + 50 {
		record("busy"+strconv.Itoa(i), overview.EventFlush, "busy", "busy")
	}
	all := ids(l.Since(0))
	require.Len(t, all, 1+keptChanges+52)
	require.Equal(t, []string{"failure", "setting", "flush", "quiet tenant", "busy101"}, all[:5])

	for i := range Capacity + 50 {
		name := strconv.Itoa(i)
		record(name, overview.EventFlush, name, name)
	}
	require.Equal(t, []string{"failure", "setting", "flush"}, ids(l.Since(0))[:3], "many tenants")
}
