package assess

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/datatype"
	"clusternode/slots"
)

// namesOf returns the findings as "severity name".
func namesOf(findings []Finding) (names []string) {
	for _, f := range findings {
		names = append(names, string(f.Severity)+" "+f.Name)
	}
	return names
}

// fakeSource is a standalone Redis with the given INFO.
func fakeSource(info string) *source {
	s := &source{Source: Source{Addr: "old:6379", Server: "Redis", Shards: 1, Databases: []int{0}}, view: &topology.View{}, calls: map[string]int64{}}
	s.primaries = []*primary{{Node: &topology.Node{}, info: strings.ReplaceAll(info, "\n", "\r\n")}}
	addCalls(s.calls, info)
	s.hasStatistics = len(s.calls) > 0
	return s
}

func statistics(names string) (info string) {
	for name := range strings.FieldsSeq(names) {
		info += "cmdstat_" + name + ":calls=2,usec=1\n"
	}
	return info
}

func TestDifferencesAreDocumented(t *testing.T) {
	for _, d := range slices.Concat(commandDifferences, typeDifferences) {
		page, err := os.ReadFile("../../../" + d.page)
		require.NoError(t, err)
		require.True(t, strings.Contains(string(page), d.quote), "%s no longer says %q: update differences.go", d.page, d.quote)
	}
	for _, d := range commandDifferences {
		for _, name := range d.names {
			require.NotNil(t, ourCommand(name), name)
		}
	}
	for _, d := range typeDifferences {
		require.Subset(t, datatype.Names(), d.names)
	}
}

func TestEveryTypeCanBeMeasured(t *testing.T) {
	for _, name := range datatype.Names() {
		require.Contains(t, valueTypes, name)
	}
}

func TestBuiltInModules(t *testing.T) {
	list, err := startOurs(t).Do("MODULE", "LIST")
	require.NoError(t, err)
	require.NotEmpty(t, list.Elems)
	for _, module := range list.Elems {
		require.Contains(t, builtInModules, strings.ToLower(client.FieldOf(module, "name")))
	}
	var n notes
	err = fakeSource("# Modules\nmodule:name=ReJSON,ver=1\nmodule:name=graph,ver=2\nmodule:name=search,ver=3\n").checkModules(&n)
	require.NoError(t, err)
	require.Equal(t, []string{"warning graph"}, namesOf(n.findings))
}

func TestCommandsThatWeLack(t *testing.T) {
	s := fakeSource(statistics("get config config|get psync _FT.SEARCH search.CLUSTERSET GRAPH.QUERY "+
		"object|future swapdb srandmember") +
		"cmdstat_rejected:calls=0,rejected_calls=4\n")
	conn, err := client.DialOnce(t.Context(), startOurs(t).Addr, client.Credentials{})
	require.NoError(t, err)
	defer conn.Close()
	s.primaries[0].Conn = conn
	var n notes
	require.NoError(t, s.checkCommands(&n))
	require.Equal(t, []string{"problem graph.query", "problem object|future", "problem swapdb", "note srandmember"},
		namesOf(n.sorted()))
}

func TestUnknownType(t *testing.T) {
	c := newCensus(0)
	c.parts = []*part{{db: 3, types: map[string]amount{}}}
	for _, typ := range []string{"hash", "graphdata", "graphdata", "ReJSON-RL"} {
		c.add(sampledKey{part: c.parts[0], name: "k\x1b", typ: typ, size: 1})
	}
	var n notes
	fakeSource("").checkTypes(c, &n)
	require.Equal(t, []string{"problem graphdata", "note ReJSON-RL"}, namesOf(n.findings))
	require.Contains(t, n.findings[0].Message, `2 keys, such as "k\x1b" in database 3`)
}

func TestSettings(t *testing.T) {
	var n notes
	carried := compareSettings(map[string]string{
		"requirepass": "hidden", "masterauth": "hidden", "future-token": "hidden", "hash-seed": "hidden", "dir": "/hidden",
		"maxmemory-policy": "allkeys-lrm", "notify-keyspace-events": "KS", "hash-max-ziplist-entries": "999", "timeout": "0", "activedefrag": "yes",
	}, false, &n)
	require.Equal(t, settings{"maxmemory-policy": "allkeys-lru", "hash-max-listpack-entries": "999"}, carried)
	require.Equal(t, []string{"problem notify-keyspace-events", "warning hash-seed", "warning maxmemory-policy", "note without-effect", "note unknown"}, namesOf(n.sorted()))
	for _, f := range n.findings {
		require.NotContains(t, f.Message, "hidden")
	}
}

func TestPlacement(t *testing.T) {
	for _, c := range []struct {
		statistics, monitored string
		want                  Need
	}{
		{"", "", NeedUnknown},
		{"info scan", "", NeedUnknown},
		{"set mget mset del multi discard migrate", "", NotNeeded},
		{"set exec", "", ProbablyNeeded},
		{"set evalsha", "", ProbablyNeeded},
		{"set rename", `"rename" "a" "b"`, Needed},
		{"set rename", `"rename" "{a}" "a"`, NotNeeded},
		{"set rename brpop", `"rename" "{a}" "a"`, ProbablyNeeded},
	} {
		var seen *traffic
		if c.monitored != "" {
			seen = newTraffic()
			seen.add([]byte("1.5 [0 c] " + c.monitored))
		}
		require.Equal(t, c.want, fakeSource(statistics(c.statistics)).placement(seen).Pinned, c)
	}
}

func TestSuggestedSize(t *testing.T) {
	for _, c := range []struct {
		need        Need
		data, slot  int64 // GiB
		shards      int
		hostMemory  int64
		wantFinding []string
	}{
		{NotNeeded, 0, 0, 1, 2, nil},
		{Needed, 14, 0, 1, 35, nil},
		{Needed, 35, 0, 1, 88, []string{"problem pinned"}},
		{NotNeeded, 35, 0, 5, 18, nil},
		{NotNeeded, 35, 21, 2, 70, []string{"warning slot"}},
	} {
		var n notes
		memory := estimate{Memory: Memory{Bytes: c.data * gib, LargestSlot: c.slot * gib}, bySlot: make([]float64, slots.Count)}
		size := newPlan(fakeSource(""), c.need, settings{}, memory, &n).size
		require.Equal(t, c.shards, size.Shards, c)
		require.InDelta(t, c.hostMemory, size.HostMemory/gib, 1, c)
		require.LessOrEqual(t, float64(size.ShardData), 0.67*float64(size.MaxMemory), c)
		require.Equal(t, c.wantFinding, namesOf(n.findings), c)
	}
}

func TestLimitsOfClients(t *testing.T) {
	var n notes
	const buffers = "normal 0 0 0 slave 268435456 67108864 60 pubsub 0 0 0"
	carried := compareSettings(map[string]string{
		"maxclients": "20000", "appendfsync": "always", "client-output-buffer-limit": buffers, "min-replicas-to-write": "1", "port": "1",
	}, false, &n)
	require.Equal(t, settings{"maxclients": "20000", "appendfsync": "always", "client-output-buffer-limit": buffers}, carried)
	require.Contains(t, n.findings[0].Message, ": min-replicas-to-write.")
	fakeSource("connected_clients:15000\n").checkClients(carried, &n)
	require.Equal(t, []string{"note not-carried"}, namesOf(n.findings))

	n = notes{}
	carried = compareSettings(map[string]string{"maxclients": "3000", "appendfsync": "no"}, false, &n)
	require.Contains(t, n.findings[0].Message, ": appendfsync, maxclients.")
	fakeSource("connected_clients:15000\n").checkClients(carried, &n)
	require.Equal(t, settings{"maxclients": "30000"}, carried)
}

func TestLargeElementsCountForAPinnedTenant(t *testing.T) {
	key := &sampledKey{part: &part{complete: true}, typ: "hash", size: 1, bytes: 12e9}
	p := &probe{sampledKey: key}
	p.describe([][]string{{"a", strings.Repeat("x", 20_000)}, {"b", "small"}}, 1_200_000)
	memory := estimate{Memory: Memory{Bytes: 12e9}, bySlot: make([]float64, slots.Count)}
	newEstimator(fakeSource(""), newCensus(0), byLength).distribute([]*sampledKey{key}, &memory)
	var n notes
	newPlan(fakeSource(""), Needed, settings{}, memory, &n)
	require.Equal(t, []string{"problem pinned"}, namesOf(n.findings))
}

func TestNoSyncCommandForAProxyPort(t *testing.T) {
	s := fakeSource("")
	s.view.Proxy = &topology.ProxyPortError{Tenant: "app"}
	for _, step := range newPlan(s, Needed, settings{}, estimate{}, &notes{}).steps(nil) {
		require.NotContains(t, step.Command, s.Addr)
	}
}

func TestRareElementDoesNotMultiplyTheEstimate(t *testing.T) {
	c := newCensus(1)
	c.parts = []*part{{complete: true, types: map[string]amount{}}}
	c.add(sampledKey{part: c.parts[0], name: "k", typ: "list", size: 1e6})
	key := c.sample.keys[0]
	key.bytes = 1e9
	key.large = amount{100, 9e8}
	s := fakeSource("")
	s.UsedMemory = 40e6
	m := newEstimator(s, c, byLength).estimate(c.sample.keys, &notes{})
	require.False(t, m.Reliable)
	require.InEpsilon(t, 40e6, m.Bytes, 0.01)
}

func TestRefusalOfACutoverIsNoSetting(t *testing.T) {
	var n notes
	compareSettings(map[string]string{"min-replicas-to-write": "1000000", "min-slaves-to-write": "1000000"}, false, &n)
	require.Empty(t, n.findings)
	compareSettings(map[string]string{"min-replicas-to-write": "1000001"}, false, &n)
	require.Equal(t, []string{"note not-carried"}, namesOf(n.findings))
}
