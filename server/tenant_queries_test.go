package server

import (
	"bytes"
	"runtime/pprof"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// This test is not parallel, because it looks for queries in the whole process.
func TestTenantQueriesEnd(t *testing.T) {
	testrun.Tier2(t)
	if !haveLoops {
		t.Skip("only event loops cancel the request of another node")
	}
	running := func() bool {
		var stacks bytes.Buffer
		require.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		return strings.Contains(stacks.String(), "shard.(*Local).Aggregate")
	}
	endless := func(timeout string) []string { // it would convert 500 GB of text
		return strings.Fields("FT.AGGREGATE i * APPLY $s AS s" + strings.Repeat(" APPLY lower(upper(@s)) AS s", 500) +
			" GROUPBY 0 REDUCE COUNT 0 TIMEOUT " + timeout + " DIALECT 2 PARAMS 2 s " + strings.Repeat("x", 500_000))
	}
	tc := startTenantCluster(t, 2, "--search-timeout", "0")
	tc.add("app", "SLOT", "7")
	c := tc.login(1, "app")
	c.talk("FT.CREATE i SCHEMA n NUMERIC", "OK")
	c.do("EVAL", "for i = 1, 1000 do redis.call('HSET', i, 'n', i) end", "0")
	for node := range 2 { // the owner, and a node that only coordinates
		leaving := tc.login(node, "app")
		leaving.send(endless("0")...)
		poll.Until(t, running, "the query")
		leaving.nc.Close()
		poll.Until(t, func() bool { return !running() }, "its end")
	}

	require.Equal(t, "+OK", tc.do(1, "CONFIG", "SET", "search-timeout", "20"))
	for _, timeout := range []string{"0", "2000000000"} {
		require.Contains(t, c.do(endless(timeout)...), "Timeout limit was reached")
	}
	tc.nodes[0].s.ks.Gate(func() { c.talk("TS.MRANGE - + FILTER a=b", "Timeout limit was reached") })
}
