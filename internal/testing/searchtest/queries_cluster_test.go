//go:build integration

package searchtest_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQueryCommandsInACluster(t *testing.T) {
	t.Parallel()
	nodes := startSharing(t)
	proxied := nodes[0].proxySession("PING")
	expectReplies(proxied, shopData+shopReplies)
	awaitDefinitions(nodes[0].definitions(), nodes...)

	id := nodes[0].line("FT.AGGREGATE shop * LOAD 1 v WITHCURSOR COUNT 1").Elems[1].Str
	expectReplies(nodes[1], strings.ReplaceAll(`
		FT.CURSOR READ docs ID -> ERR Cursor not found~
		FT.CURSOR READ shop ID COUNT 2 -> [[4 [v b] [v c]] ID]
		FT.CURSOR DEL shop ID -> OK
		FT.CURSOR READ shop ID -> ERR Cursor not found~`, "ID", id))

	// The nodes apply each new definition at slightly different times.
	definer := nodes[0].dial()
	for i := range 5 {
		require.NoError(t, definer.Send("FT.ALTER", "shop", "SCHEMA", "ADD", "extra"+strconv.Itoa(i), "TAG"))
		for range 20 {
			expectReplies(nodes[1], "FT.SEARCH shop red RETURN 1 v -> [3 p:2 [v b] p:1 [v a] p:3 [v c]]")
		}
		reply, err := definer.Receive()
		require.NoError(t, err)
		require.Equal(t, "OK", reply.Str)
	}
	expectReplies(nodes[1], shopReplies)
}

func TestLanguagesInACluster(t *testing.T) {
	t.Parallel()
	expectReplies(startSharing(t)[0].proxySession("PING"), shapeReplies+languageReplies)
}
