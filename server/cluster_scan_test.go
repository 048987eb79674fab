package server

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// routed sends a command to the first client, and follows MOVED and ASK.
func routed(t *testing.T, clients []*testClient, args ...string) resp.Value {
	v := clients[0].value(args...)
	for redirects := 0; v.IsError(); redirects++ {
		words := strings.Fields(v.Str)
		require.True(t, redirects < 100 && (words[0] == "MOVED" || words[0] == "ASK"), v.Str)
		for _, c := range clients {
			if strings.HasSuffix(words[2], ":"+c.value("CONFIG", "GET", "port").Elems[1].Str) {
				if words[0] == "ASK" {
					c.do("ASKING")
				}
				v = c.value(args...)
			}
		}
	}
	return v
}

func TestClusterScan(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, !haveLoops)
	clients := []*testClient{nodes[0].dial(), nodes[1].dial(), nodes[2].dial()}
	a, b := clients[0], clients[1]
	var tagged, all []string // {b} is slot 3300 of the first node
	for i := range 100 {
		tagged = append(tagged, "{b}"+strconv.Itoa(i))
		all = append(all, tagged[i], "key"+strconv.Itoa(i))
	}
	for _, key := range all {
		routed(t, clients, "SET", key, "v")
	}
	// scan calls afterFirstKeys once. It returns each key once.
	scan := func(afterFirstKeys func(), options ...string) (keys []string) {
		seen := map[string]bool{}
		for cursor, calls := "0", 0; calls == 0 || cursor != "0"; calls++ {
			require.Less(t, calls, 500)
			v := routed(t, clients, append([]string{"CLUSTERSCAN", cursor}, options...)...)
			cursor = v.Elems[0].Str
			for _, e := range v.Elems[1].Elems {
				if !seen[e.Str] {
					seen[e.Str], keys = true, append(keys, e.Str)
				}
			}
			if len(keys) > 0 && afterFirstKeys != nil {
				afterFirstKeys()
				afterFirstKeys = nil
			}
		}
		return keys
	}
	require.ElementsMatch(t, all, scan(nil))
	require.ElementsMatch(t, all, scan(nil, "COUNT", "100000", "TYPE", "string"))
	require.ElementsMatch(t, tagged, scan(nil, "MATCH", "{b}*"))
	require.ElementsMatch(t, tagged, scan(nil, "MATCH", "?b}*"))
	require.Empty(t, scan(nil, "TYPE", "list"))
	require.Empty(t, scan(nil, "MATCH", "{b}*", "SLOT", "1"))

	source, target := nodes[0].s.bus.node.View().MyID(), nodes[1].s.bus.node.View().MyID()
	migrate := func(keys []string) {
		port := b.value("CONFIG", "GET", "port").Elems[1].Str
		require.Equal(t, "+OK", a.do(append([]string{"MIGRATE", "127.0.0.1", port, "", "0", "60000", "KEYS"}, keys...)...))
	}
	require.ElementsMatch(t, tagged, scan(func() {
		require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", "3300", "IMPORTING", source))
		require.Equal(t, "+OK", a.do("CLUSTER", "SETSLOT", "3300", "MIGRATING", target))
		migrate(tagged[:50])
	}, "SLOT", "3300"), "the migration begins during the scan")
	require.ElementsMatch(t, all, scan(nil), "the slot is on two nodes")
	a.raw(strings.Repeat(encode("CLUSTERSCAN", "0-{b}-0"), 2))
	require.Contains(t, a.read(), "{b}")
	require.Contains(t, a.read(), "{b}")
	require.ElementsMatch(t, tagged, scan(func() {
		migrate(tagged[50:])
		require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", "3300", "NODE", target))
		require.Equal(t, "+OK", a.do("CLUSTER", "SETSLOT", "3300", "NODE", target))
	}, "SLOT", "3300"), "the slot changes owner during the scan")

	b.setUser("default", "resetkeys ~other")
	require.Contains(t, b.do("CLUSTERSCAN", "0-{b}-0"), "{b}", "the cursor is not a key")
}
