package searchtest_test

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

const (
	orders      = 600
	createOrder = "FT.CREATE orders PREFIX 1 order: SCHEMA state TAG total NUMERIC title TEXT"
	// exportLimit is a fifth of the orders.
	exportLimit = "search-max-query-memory 128kb"
)

func orderKey(i int) string { return fmt.Sprintf("order:{%d}:%d", i%50, i) }

func writeOrders(n *node) {
	var commands [][]string
	for i := range orders {
		commands = append(commands, []string{"HSET", orderKey(i), "id", strconv.Itoa(i), "state", fmt.Sprint("s", i%5),
			"total", strconv.Itoa(i * 37 % 101), "title", strings.Repeat("parcel ", 1+i%7), "note", strings.Repeat("x", 1000+i%9)})
	}
	sendTogether(n, commands...)
}

// export reads a cursor to its end. reader returns the node for each read.
func export(first testserver.Value, reader func(read int) *node) (rows []testserver.Value) {
	for batch, read := first, 0; ; read++ {
		rows = append(rows, batch.Elems[0].Elems[1:]...)
		if batch.Elems[1].Str == "0" {
			return rows
		}
		batch = reader(read).line("FT.CURSOR READ orders", batch.Elems[1].Str)
	}
}

func property(row testserver.Value, name string) string {
	for pair := row.Elems; len(pair) > 0; pair = pair[2:] {
		if pair[0].Str == name {
			return pair[1].Str
		}
	}
	return ""
}

func requireEachOrderOnce(t *testing.T, rows []testserver.Value) {
	t.Helper()
	seen := map[string]int{}
	for _, row := range rows {
		seen[property(row, "id")]++
	}
	for i := range orders {
		require.Equal(t, 1, seen[strconv.Itoa(i)], "order %d", i)
	}
}

// requireSameExports compares cursors under exportLimit with the replies of a node that has no such limit.
func requireSameExports(t *testing.T, unlimited *node, limited ...*node) {
	for _, pipeline := range []string{
		"* LOAD *",
		"@state:{s1|s2} LOAD 2 @note @__key LIMIT 20 190",
		"* LOAD 2 @note @id FILTER strlen(@note)>1003 APPLY upper(@note) AS loud",
		"* LOAD * APPLY strlen(@note)+@total AS size SORTBY 2 @size DESC LIMIT 5 400 APPLY @size*2 AS size",
		"* LOAD 1 @note SORTBY 1 @total MAX 300 FILTER @state!='s3' SORTBY 1 @state LIMIT 0 1000",
		"* LOAD 2 @note @id LIMIT 10 500 FILTER @id%2==0",
		"parcel ADDSCORES LOAD 1 @note APPLY @__score*2 AS __score SORTBY 2 @__score DESC MAX 300",
		"parcel ADDSCORES SCORER BM25STD.NORM LOAD 1 @note",
		"* APPLY format('%s%s%s',@title,@title,@title) AS titles LOAD 1 @__key",
	} {
		want := unlimited.line("FT.AGGREGATE orders " + pipeline)
		for _, count := range []string{"7", "100000"} {
			first := limited[0].line("FT.AGGREGATE orders "+pipeline, "WITHCURSOR", "COUNT", count)
			require.Equal(t, want.Elems[0], first.Elems[0].Elems[0], pipeline)
			got := export(first, func(read int) *node { return limited[read%len(limited)] })
			require.Equal(t, want.Elems[1:], got, pipeline)
		}
	}
}

func startOrders(t *testing.T, directives ...string) *node {
	n := startNode(t, directives...)
	n.line(createOrder)
	writeOrders(n)
	return n
}

func TestCursorsExportMoreThanTheMemoryLimit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, unlimited := startOrders(t, exportLimit), startOrders(t)
	requireSameExports(t, unlimited, n)
	id := n.line("FT.AGGREGATE orders * LOAD * WITHCURSOR COUNT 50").Elems[1].Str
	for range orders/50 - 1 {
		require.Equal(t, id, n.line("FT.CURSOR READ orders", id).Elems[1].Str)
	}
	expectReplies(n, "FT.CURSOR READ orders "+id+" -> [[0] 0]")
	require.Equal(t, "0", n.info("search", "search_used_memory_cursors"))
	for _, page := range []string{"LOAD * LIMIT 400 10", "LOAD * SORTBY 1 @total LIMIT 400 10"} {
		require.Equal(t, unlimited.line("FT.AGGREGATE orders * "+page), n.line("FT.AGGREGATE orders * "+page))
	}
	expectReplies(n, `
		FT.AGGREGATE orders * LOAD * -> ERR ~search-max-query-memory~
		FT.AGGREGATE orders * LOAD 2 id note GROUPBY 2 @id @note WITHCURSOR -> ERR ~search-max-query-memory~
		CONFIG SET search-max-aggregate-results 599
		FT.AGGREGATE orders * LOAD * WITHCURSOR -> ERR ~search-max-aggregate-results~`)
}

func TestCursorReturnsEachDocumentOnceDuringWrites(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for pipeline, count := range map[string]string{"LOAD *": "500", "LOAD * LIMIT 0 5000": "20", "LOAD * SORTBY 1 @total MAX 5000": "20"} {
		n := startOrders(t, exportLimit)
		n.line("HSET order:~~~~~~~~~~ id deleted total 999")
		rows := export(n.line("FT.AGGREGATE orders * "+pipeline+" WITHCURSOR COUNT", count), func(read int) *node {
			n.line("DEL order:~~~~~~~~~~")
			for i := read; i < orders; i += 40 {
				n.line("HINCRBY", orderKey(i), "total", strconv.Itoa(50-i%100))
				n.line("HSET", fmt.Sprintf("order:{%d}:n%d", i%50, i%100), "id", "new")
			}
			if read == 3 {
				n.line("FT.ALTER orders SCHEMA ADD id TAG")
			}
			return n
		})
		requireEachOrderOnce(t, rows)
		for _, row := range rows {
			require.NotEqual(t, "deleted", property(row, "id"))
		}
	}
}

func TestFailedReadOfACursorCanBeRepeated(t *testing.T) {
	t.Parallel()
	n := startOrders(t, exportLimit)
	first := n.line("FT.AGGREGATE orders * LOAD * WITHCURSOR COUNT 10")
	expectReplies(n, "CONFIG SET search-max-query-memory 1kb\nFT.CURSOR READ orders "+first.Elems[1].Str+" -> ERR ~search-max-query-memory~")
	n.line("CONFIG SET " + exportLimit)
	requireEachOrderOnce(t, export(first, func(int) *node { return n }))
}

func TestConcurrentReadersShareACursor(t *testing.T) {
	t.Parallel()
	n := startOrders(t, exportLimit)
	first := n.line("FT.AGGREGATE orders * LOAD * WITHCURSOR COUNT 5")
	conns, rows := []*testserver.Conn{n.dial(), n.dial(), n.dial()}, first.Elems[0].Elems[1:]
	for ended := false; !ended; {
		for _, c := range conns {
			require.NoError(t, c.Send("FT.CURSOR", "READ", "orders", first.Elems[1].Str))
		}
		for _, c := range conns {
			batch, err := c.Receive()
			require.NoError(t, err)
			if batch.IsError() {
				require.Contains(t, batch.Str, "Cursor not found")
				ended = true
			} else {
				rows = append(rows, batch.Elems[0].Elems[1:]...)
			}
		}
	}
	requireEachOrderOnce(t, rows)
}

func TestQueriesAndCursorsEvictNoKeys(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, "maxmemory-policy allkeys-lru")
	n.line(createOrder)
	for i := range 48 {
		n.line("HSET", orderKey(i), "id", strconv.Itoa(i), "note", strings.Repeat("x", 512<<10))
	}
	n.line("FT.SEARCH orders * LIMIT 0 0")
	unread := n.dial()
	n.line("CONFIG SET maxmemory", strconv.Itoa(infoNumber(n, "memory", "used_memory")+1<<20))

	n.line("FT.AGGREGATE orders * LOAD * WITHCURSOR COUNT 1")
	n.line("FT.AGGREGATE orders * LOAD 2 id note LIMIT 0 4 GROUPBY 2 @id @note WITHCURSOR COUNT 1")
	require.Greater(t, infoNumber(n, "search", "search_used_memory_cursors"), 1<<20)
	n.rejects("FT.SEARCH orders * LIMIT 0 48", "OOM The query needs more memory")
	n.rejects("FT.AGGREGATE orders * LOAD * SORTBY 1 @id MAX 48", "OOM The query needs more memory")

	var together sync.WaitGroup // each query needs more than half of the memory
	for range 4 {
		c := n.dial()
		together.Go(func() {
			_, err := c.Do("FT.SEARCH", "orders", "*", "LIMIT", "0", "12")
			assert.NoError(t, err)
		})
	}
	together.Wait()

	require.NoError(t, unread.Send("FT.SEARCH", "orders", "*", "LIMIT", "0", "16"))
	require.NoError(t, unread.Send("SET", "replied", "yes"))
	poll.Equal(t, "1", func() string { return n.do("EXISTS", "replied").Str }, "the reply")
	n.line("SET other key")
	require.Equal(t, "0", n.info("stats", "evicted_keys"))
}

func TestLargeCursorsHaveTheSortKeysOfJSON(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE orders ON JSON SCHEMA $.paid AS paid TAG SORTABLE $.sizes AS size NUMERIC SORTABLE $.tags AS tag TAG SORTABLE")
	var commands [][]string
	for i := range orders {
		order := fmt.Sprintf(`{"paid":%t,"sizes":[%d,3],"tags":["A","b"],"note":%q}`, i%2 == 0, i, strings.Repeat("x", 1000))
		commands = append(commands, []string{"JSON.SET", orderKey(i), "$", order})
	}
	sendTogether(n, commands...)
	for _, steps := range []string{"FILTER @paid=='true'", "APPLY @size+1 AS next", "SORTBY 2 @tag @size MAX 600"} {
		query := "FT.AGGREGATE orders * LOAD 1 $.note " + steps
		want, got := n.line(query).Elems[1:], export(n.line(query, "WITHCURSOR"), func(int) *node { return n })
		require.Equal(t, len(want), len(got), steps)
		require.Equal(t, want, got, steps)
	}
}

func TestPatternsWorkOnAFullNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, "maxmemory-policy allkeys-lru")
	n.line("FT.CREATE words SCHEMA a TEXT NOSTEM b TEXT NOSTEM c TEXT NOSTEM")
	var words strings.Builder
	for i := range 9000 {
		fmt.Fprintf(&words, "aa%d bb%d ", i, i)
	}
	n.line("HSET doc", "a", words.String(), "b", words.String(), "c", words.String())
	n.line("FT.SEARCH words * LIMIT 0 0")
	n.line("CONFIG SET maxmemory", strconv.Itoa(infoNumber(n, "memory", "used_memory")+4<<20))
	require.Equal(t, "1", n.line("FT.SEARCH words", "aa* bb*", "NOCONTENT").Elems[0].Str)
}

func TestCursorsSkipDeletedDocuments(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	for pipeline, want := range map[string]string{
		"LOAD 1 @__key":             "[[4 [__key p:2] [__key p:4]] 0]",
		"LOAD 1 v":                  "[[4 [v b] [v d]] 0]",
		"LOAD 1 v SORTBY 2 @v DESC": "[[4 [v b] [v a]] 0]",
		"LOAD 1 v GROUPBY 1 @v":     "[[4 [v b] [v c] [v d]] 0]",
	} {
		n.line("FLUSHALL")
		expectReplies(n, shopData)
		id := n.line("FT.AGGREGATE shop * " + pipeline + " WITHCURSOR COUNT 1").Elems[1].Str
		n.line("DEL p:3")
		require.Equal(t, want, outline(n.line("FT.CURSOR READ shop "+id+" COUNT 9")), pipeline)
	}
}

// The result is too large for a cursor that holds rows.
func TestCursorOfKeysSkipsDeletedDocuments(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE many SCHEMA v TAG")
	n.do("EVAL", "for i = 1, 9000 do redis.call('HSET', 'item:' .. i, 'v', 'x') end", "0")
	id := n.line("FT.AGGREGATE many * LOAD 1 @__key WITHCURSOR COUNT 1").Elems[1].Str
	n.do("EVAL", "for i = 1, 8999 do redis.call('DEL', 'item:' .. i) end", "0")
	require.Equal(t, "[[9000 [__key item:9000]] 0]", outline(n.line("FT.CURSOR READ many "+id+" COUNT 10000")))
}
