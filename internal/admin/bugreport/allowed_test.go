package bugreport

import (
	"encoding/json"
	"fmt"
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

func TestAllowedDirectivesTakeNoText(t *testing.T) {
	for name := range directives {
		d := config.Lookup(name)
		require.NotNil(t, d, name)
		require.False(t, d.Sensitive(), name)
		require.NotContains(t, []string{"string", "directory", "list of keys", "list of addresses"}, d.Kind(), name)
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
