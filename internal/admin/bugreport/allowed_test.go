package bugreport

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/overview"
)

func requireNoCanary(t *testing.T, v any) {
	t.Helper()
	text, err := json.Marshal(v)
	require.NoError(t, err)
	require.NotContains(t, strings.ToLower(string(text)), "canary")
}

var textKinds = []string{"string", "directory", "list of keys", "list of addresses", "list of <port> announce <host:port>", "<host> <port>"}

func TestAllowedDirectivesTakeNoText(t *testing.T) {
	for name := range directives {
		d := config.Lookup(name)
		require.NotNil(t, d, name)
		require.False(t, d.Sensitive(), name)
		require.NotContains(t, textKinds, d.Kind(), name)
	}
}

func TestOtherDirectivesAreWithheld(t *testing.T) {
	all := map[string]string{"canary-directive": "1", "from-a-later-release": "canary"}
	for _, d := range config.Directives {
		all[d.Name] = "canary"
		if directives[d.Name] {
			all[d.Name] = d.Default()
		}
	}
	all["masterauth"] = ""
	all["requirepass"] = "12345"
	got := filterConfig(all)
	requireNoCanary(t, got)
	require.Len(t, got, len(config.Directives))
	require.Equal(t, withheld, got["requirepass"])
	require.Empty(t, got["masterauth"])
	for name := range directives {
		require.Equal(t, all[name], got[name], name)
	}
}

func TestOtherInfoFieldsAreLeftOut(t *testing.T) {
	var n Node
	n.addInfo(strings.Join([]string{
		"# Server", "used_memory:100", "role:master", "maxmemory:canary", "os:Linux 6.1.0-canary x86_64", "db3:keys=1,canary=2",
		"slave0:ip=canary,port=1,state=online", "errorstat_OOM:count=2", "problem_out_of_memory:canary", "tenant_canary:id=canary,number=5,keys=7",
		"from_a_later_release:1", "errorstat_CANARY:count=1", "archive_url:s3://canary", "problem_canary:x",
	}, "\r\n"))
	requireNoCanary(t, n)
	require.Equal(t, Fields{
		"used_memory": "100", "role": "master", "maxmemory": withheld, "os": "Linux 6.1.0", "db3": "keys=1",
		"slave0": "port=1,state=online", "errorstat_OOM": "count=2",
	}, n.Info)
	require.Equal(t, []string{"out-of-memory"}, n.Findings)
	require.Equal(t, []Fields{{"number": "5", "keys": "7"}}, n.Tenants)
	require.Equal(t, 4, n.InfoLeftOut)
}

func TestErrorsAndEventsLoseTheirText(t *testing.T) {
	var n Node
	for _, err := range []error{&client.ReplyError{Text: "NOPERM user canary"}, &client.ReplyError{Text: "CANARY x"}, fmt.Errorf("canary")} {
		n.noteGap("INFO", err)
	}
	requireNoCanary(t, n.gaps)
	require.Equal(t, "error reply NOPERM", n.gaps[0].Reason)
	for _, kind := range []overview.EventKind{overview.EventSlotMigration, overview.EventAutopilot, "flush", "from-a-later-release"} {
		requireNoCanary(t, filterEvent(overview.Event{Kind: kind, Node: "canary", Text: "canary", Cause: "canary"}))
	}
}

func FuzzAddInfo(f *testing.F) {
	f.Add("used_memory", "1")
	f.Add("db0", "keys=1")
	f.Fuzz(func(t *testing.T, name, value string) {
		if strings.ContainsAny(name+value, "\n") || strings.Contains(strings.ToLower(name+value), "canary") {
			return
		}
		var n Node
		n.addInfo(name + ":" + value + "/canary")
		requireNoCanary(t, n)
	})
}

func TestCommandNamesWithoutStatistics(t *testing.T) {
	n := Node{Info: Fields{"cmdstat_MODULE.CMD": "calls=1"}}
	for line, want := range map[string]string{
		"GET canary": "get", "config SET canary": "config|set", "CONFIG canary": "config",
		"module.cmd canary": "MODULE.CMD", "canary get": withheld, "": withheld,
	} {
		require.Equal(t, want, n.commandName(strings.Fields(line), Commands{"get": true, "config": true, "config|set": true}), line)
	}
}

func TestBusCountersAreKept(t *testing.T) {
	for _, kind := range strings.Fields("ping auth-req raft sync voters shared origin document want meetack openslots openslots-ack") {
		var n Node
		name := "cluster_stats_messages_" + kind
		n.addInfo(name + "_sent:1\n" + name + "_received:canary")
		require.Equal(t, Fields{name + "_sent": "1", name + "_received": withheld}, n.Info)
	}
}

func TestDirectivesWithoutTextAreAllowed(t *testing.T) {
	for _, d := range config.Directives {
		if !directives[d.Name] && !d.Sensitive() && !slices.Contains(textKinds, d.Kind()) {
			t.Errorf("directives.txt lacks %s (%s)", d.Name, d.Kind())
		}
	}
}
