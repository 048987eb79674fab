package searchtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// longBody has a word for the document, and enough others for amendments.
func longBody(i int) string {
	var body strings.Builder
	for word := range 60 {
		fmt.Fprint(&body, " word", (i*7+word)%500)
	}
	return fmt.Sprint("only", i, body.String())
}

func fillArticles(n *node, count int) {
	pipelineWrites(n, count, func(i int) []string {
		return []string{"HSET", fmt.Sprint("k", i), "body", longBody(i), "likes", "0", "color", fmt.Sprint("c", i%2)}
	})
}

func (n *node) count(query string) string {
	n.t.Helper()
	return n.do("FT.SEARCH", "i", query, "LIMIT", "0", "0", "DIALECT", "2").Elems[0].Str
}

func TestIndexFiles(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, "appendonly yes", "appendfsync no")
	files := func() []string {
		names, _ := filepath.Glob(filepath.Join(n.Dir, "search-*.index"))
		return names
	}
	n.line("FT.CREATE i SCHEMA body TEXT likes NUMERIC")
	fillArticles(n, 1000)
	poll.Until(t, func() bool { return n.do("SAVE").Str == "OK" && len(files()) == 1 }, "the file")
	outdated, err := os.ReadFile(files()[0])
	require.NoError(t, err)
	n.line("DEL k1")
	n.line("HSET k2 body replaced")
	n.line("HINCRBY k3 likes 5")
	n.line("HSET new body replaced")
	n.line("FT.ALTER i SCHEMA ADD color TAG")

	for _, file := range [][]byte{outdated, outdated[:len(outdated)/2]} {
		n.stop()
		require.NoError(t, os.WriteFile(files()[0], file, 0o600))
		n.start()
		for query, want := range map[string]string{
			"*": "1000", "only1|only2": "0", "replaced": "2", "only3 @likes:[5 5]": "1", "only4": "1", "@color:{c1}": "499",
		} {
			require.Equal(t, want, n.count(query), query)
		}
		require.Equal(t, len(file)/len(outdated), infoNumber(n, "search", "search_indexes_loaded"))
	}
	n.line("FT.DROPINDEX i")
	poll.Until(t, func() bool { return len(files()) == 0 }, "the removal of the file")
}

// A long document is amended from the fields that a command names, so no other change may go unnoticed.
func TestAmendmentsNoticeOtherChanges(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.line("DEBUG SET-ACTIVE-EXPIRE 0")
	n.line("FT.CREATE i FILTER @likes<10 SCORE_FIELD weight SCHEMA body TEXT likes NUMERIC color TAG")
	fillArticles(n, 5)
	n.line("HPEXPIRE k0 50 FIELDS 1 body")
	n.count("*")
	poll.Until(t, func() bool { return n.line("HEXISTS k0 body").Str == "0" }, "the field to expire")
	n.line("HINCRBY k0 likes 1")
	require.Equal(t, "0", n.count("only0"))

	n.line("HINCRBY k1 likes 10")
	n.line("HSET k2 likes many")
	require.Equal(t, "0", n.count("only1|only2"))
	n.line("HSET k1 likes 1")
	n.line("HSET k2 likes 1")
	require.Equal(t, "2", n.count("only1|only2"))

	n.line("HSET k3 weight 0.5")
	require.Equal(t, "0.5", n.line("FT.SEARCH i only3 SCORER DOCSCORE WITHSCORES NOCONTENT").Elems[2].Str)
	sendTogether(n, []string{"DEL", "k4"}, []string{"HINCRBY", "k4", "likes", "1"})
	require.Equal(t, "0", n.count("only4"))
	require.Equal(t, "4", n.count("@likes:[1 1]"))
}

func TestAmendmentsOfJSON(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE i ON JSON SCHEMA $.a.body AS body TEXT $.a.likes AS likes NUMERIC $.a.tags[*] AS tags TAG")
	n.line("JSON.SET k $", fmt.Sprintf(`{"a":{"body":%q,"likes":0,"tags":["x"]}}`, strings.Repeat(longBody(0)+" ", 200)))
	n.count("*")
	n.line("JSON.NUMINCRBY k $.a.likes 2")
	n.line(`JSON.ARRAPPEND k $.a.tags "y"`)
	require.Equal(t, "1", n.count("only0 @likes:[2 2] @tags:{x} @tags:{y}"))
	n.line(`JSON.MERGE k $.a {"body":"short","tags":null}`)
	require.Equal(t, "0", n.count("only0 | @tags:{x}"))
}

func TestAlterOnlyDelaysQueriesOfNewFields(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.line("FT.CREATE i SCHEMA body TEXT likes NUMERIC")
	fillArticles(n, 100)
	n.count("*")
	n.line("MULTI")
	n.line("FT.ALTER i SCHEMA ADD color TAG SORTABLE")
	n.line("CONFIG SET maxmemory 1") // the scan for the new field pauses
	n.line("EXEC")
	require.Equal(t, "1", n.count("only7 @likes:[0 0]"))
	require.Equal(t, "100", n.line("FT.AGGREGATE i * GROUPBY 1 @likes REDUCE COUNT 0").Elems[1].Elems[3].Str)
	for _, command := range []string{
		"FT.SEARCH i @color:{c1}", "FT.SEARCH i -@color:{c1} DIALECT 2", "FT.SEARCH i * SORTBY color", "FT.TAGVALS i color",
		"FT.AGGREGATE i * GROUPBY 1 @color",
	} {
		require.Contains(t, n.try(strings.Fields(command)...).Str, "far above maxmemory", command)
	}
	n.line("CONFIG SET maxmemory 0")
	require.Equal(t, "50", n.count("@color:{c1}"))
}

func TestOnlyLoadedIndexesAreRestoring(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	fillArticles(n, 10)
	duringBuild := func(command string) string { // the transaction keeps the build from ending
		n.line("MULTI")
		n.line(command)
		n.line("INFO replication")
		return n.line("EXEC").Elems[1].Str
	}
	require.NotContains(t, duringBuild("FT.CREATE i SCHEMA body TEXT"), "restoring")
	require.Contains(t, duringBuild("DEBUG RELOAD"), "search_index_state:restoring")
	require.Equal(t, "10", n.count("*"))
	require.Empty(t, n.info("replication", "search_index_state"))
}

func TestCursorEndsWithAReplacedDefinition(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	fillArticles(n, 10)
	n.line("FT.CREATE i SCHEMA color TAG")
	n.line("SAVE")
	n.line("FT.DROPINDEX i")
	n.line("FT.CREATE i SCHEMA body TEXT")
	cursor := n.line("FT.AGGREGATE i * WITHCURSOR COUNT 1").Elems[1].Str
	n.line("FT.ALTER i SCHEMA ADD likes NUMERIC")
	n.line("FT.CURSOR READ i", cursor)
	n.line("DEBUG RELOAD NOSAVE")
	require.Contains(t, n.try("FT.CURSOR", "READ", "i", cursor).Str, "Cursor not found")
}
