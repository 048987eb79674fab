//go:build integration

package searchtest_test

import (
	"strings"
	"testing"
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
	expectReplies(nodes[1], shopReplies)
}
