package searchtest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// endlessQuery returns a query without a timeout that would convert 500 GB of text.
func endlessQuery(n *node) []string {
	n.line("FT.CREATE i SCHEMA n NUMERIC")
	n.do("EVAL", "for i = 1, 1000 do redis.call('HSET', i, 'n', i) end", "0")
	slow := "FT.AGGREGATE i * APPLY $s AS s" + strings.Repeat(" APPLY lower(upper(@s)) AS s", 500) +
		" GROUPBY 0 REDUCE COUNT 0 TIMEOUT 0 DIALECT 2 PARAMS 2 s " + strings.Repeat("x", 500_000)
	return strings.Fields(slow)
}

func TestScriptCannotExtendTimeout(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t)
	script := append([]string{"EVAL", "return redis.pcall(unpack(ARGV)).err", "0"}, endlessQuery(n)...)
	n.line("CONFIG SET search-timeout 20")
	require.Contains(t, n.do(script...).Str, "Timeout limit was reached")
}

func TestClientKillEndsQuery(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	require.NoError(t, n.dial().Send(endlessQuery(n)...))
	poll.Contains(t, "cmd=ft.aggregate", func() string { return n.line("CLIENT LIST").Str }, "the query")
	n.line("CLIENT KILL TYPE normal")
	poll.Until(t, func() bool { return n.info("commandstats", "cmdstat_ft.aggregate") != "" }, "its end")
}
