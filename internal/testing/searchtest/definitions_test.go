package searchtest_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// script runs commands that are separated by semicolons.
func (n *node) script(commands string) {
	n.t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		n.line(command)
	}
}

func (n *node) rejects(command, part string) {
	n.t.Helper()
	v := n.try(strings.Fields(command)...)
	require.True(n.t, v.IsError(), "%s: %s", command, v)
	require.Contains(n.t, v.Str, part)
}

// session returns the node with a new connection, which has run some commands.
func (n *node) session(commands string) *node {
	other := *n
	other.conn = n.dial()
	other.script(commands)
	return &other
}

func (n *node) indexNames() string { return strings.Join(client.ElementTexts(n.do("FT._LIST")), " ") }

func (n *node) definitions() string { return n.do("FT._DUMP").Str }

// requireDocuments waits until the index is built.
func (n *node) requireDocuments(index string, want int) {
	n.t.Helper()
	poll.Equal(n.t, "0", func() string { return client.FieldOf(n.do("FT.INFO", index), "indexing") }, "the index")
	require.Equal(n.t, strconv.Itoa(want), client.FieldOf(n.do("FT.INFO", index), "num_docs"))
}

const defineBooks = "FT.CREATE books PREFIX 1 book: SCHEMA title TEXT; FT.ALTER books SCHEMA ADD year NUMERIC SORTABLE; " +
	"FT.ALIASADD shelf books; FT.SYNUPDATE books g Tale story"

const defineBooksAndTerms = defineBooks + "; FT.DICTADD terms fable Saga"

func TestManageIndexes(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.script(defineBooksAndTerms + "; SELECT 1; FT.CREATE other SCHEMA a TAG; SELECT 0")
	require.Equal(t, "books", n.indexNames())
	require.Equal(t, `*[$"story" *[$"g"] $"tale" *[$"g"]]`, n.line("FT.SYNDUMP shelf").String())
	require.Equal(t, `*[$"shelf"]`, n.line("FT.ALIASLIST books").String())
	require.Contains(t, n.line("MODULE LIST").String(), `$"search" $"ver" :80400`)
	n.rejects("FT.CREATE books SCHEMA a TAG", "Index already exists")
	n.rejects("FT.CREATE x ON JSON SCHEMA $[ TAG", "ERR ")
	n.rejects("FT.CREATE x FILTER @a> SCHEMA a TAG", "ERR ")
	n.rejects("FT.CREATE x LANGUAGE klingon SCHEMA a TAG", "klingon")
	n.rejects("FT.INFO other", "no such index")

	n.line("FT.CONFIG SET default_dialect 2")
	require.Equal(t, `*[*[$"DEFAULT_DIALECT" $"2"]]`, n.line("FT.CONFIG GET DEFAULT_DIALECT").String())
	require.NotEmpty(t, n.line("FT.CONFIG GET *").Elems)
	n.rejects("FT.CONFIG SET DEFAULT_DIALECT 0", "ERR ")
	n.rejects("FT.CONFIG SET NOGC 1", "not supported")

	n.line("FLUSHDB")
	require.Empty(t, n.indexNames())
	require.Equal(t, "other", n.session("SELECT 1").indexNames())
	n.line("FLUSHALL")
	require.Empty(t, n.definitions())
}

func TestInfoAsGoRedisReadsIt(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.script(defineBooks + "; FT.ALTER books SCHEMA ADD v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2")
	n.requireDocuments("books", 0)
	n.script("HSET book:1 title tale year 1; HSET book:2 year never")
	n.requireDocuments("books", 1)
	for _, protocol := range []int{2, 3} {
		c := redis.NewClient(&redis.Options{Addr: n.Addr, Protocol: protocol})
		info, err := c.FTInfo(t.Context(), "shelf").Result()
		require.NoError(t, err)
		require.NoError(t, c.Close())
		require.Equal(t, "books", info.IndexName)
		require.Equal(t, redis.IndexDefinition{KeyType: "HASH", Prefixes: []string{"book:"}, DefaultScore: 1}, info.IndexDefinition)
		require.Equal(t, []redis.FTAttribute{
			{Identifier: "title", Attribute: "title", Type: "TEXT", Weight: 1},
			{Identifier: "year", Attribute: "year", Type: "NUMERIC", Sortable: true, UNF: true},
			{Identifier: "v", Attribute: "v", Type: "VECTOR", Algorithm: "HNSW", DataType: "FLOAT32", Dim: 2, DistanceMetric: "L2", M: 16, EFConstruction: 200},
		}, info.Attributes)
		require.Equal(t, 1, info.HashIndexingFailures)
		require.Equal(t, "book:2", info.FieldStatistics[1].IndexErrors.LastIndexingErrorKey)
	}
}

func TestDropDeletesOnlyIndexedKeys(t *testing.T) {
	t.Parallel()
	n := startNode(t, "appendonly yes")
	for _, drop := range []string{"FT.DROPINDEX i DD", "FT.DROP i", "MULTI; HSET a:5 n 5; FT.DROPINDEX i DD; EXEC", "EVAL return(redis.call('FT.DROPINDEX','i','DD')) 0"} {
		n.script("HSET a:1 n 1; HSET a:2 n 2; HSET a:3 n 3; SET a:4 text; HSET b:1 n 9; FT.CREATE i PREFIX 1 a: FILTER @n>1 SCHEMA n NUMERIC")
		n.requireDocuments("i", 2)
		n.script(drop)
		for range 2 {
			require.ElementsMatch(t, []string{"a:1", "a:4", "b:1"}, client.ElementTexts(n.line("KEYS *")), drop)
			require.Empty(t, n.definitions(), drop)
			n.line("DEBUG LOADAOF")
		}
	}
}

func TestIndexesNeedPermissionForTheirPrefixes(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.script(defineBooks + "; HSET book:1 title a; FT.CREATE all SCHEMA title TEXT; FT.ALIASADD everything all; " +
		"ACL SETUSER u on nopass +@search +del %R~book:* ~own:* db=0")
	u := n.session("AUTH u any; FT.INFO shelf; FT.CREATE own PREFIX 1 own:x SCHEMA a TAG")
	require.Equal(t, "books own", u.indexNames())
	for _, command := range []string{
		"FT.INFO all", "FT.SYNDUMP everything", "FT.DROPINDEX all", "FT.DROPINDEX books DD", "FT._DUMP", "FT.ALTER all SCHEMA ADD b TAG",
		"FT.ALIASUPDATE everything own", "FT.ALIASDEL everything", "FT.CREATE everything PREFIX 1 own: SCHEMA a TAG", "FT.CREATE x PREFIX 2 own: boo SCHEMA a TAG",
	} {
		u.rejects(command, "NOPERM")
	}
	require.Contains(t, n.line("ACL LOG 1").String(), "boo*")
	n.session("SELECT 1; AUTH u any").rejects("FT._LIST", "NOPERM")
	n.session("SELECT 1; AUTH u any").rejects("FT.CREATE own PREFIX 1 own: SCHEMA a TAG", "NOPERM")
	application := n.session("ACL SETUSER app on nopass ~* +@read +@write; AUTH app any; FT.SEARCH books *")
	for _, command := range []string{"FT.INFO books", "FT.CREATE x SCHEMA a TAG", "FT._LIST"} {
		application.rejects(command, "NOPERM")
	}
	u.line("FT.DROPINDEX own DD")
	n.requireDocuments("books", 1)
}

func TestDefinitionsSurviveRestarts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, c := range map[string]struct{ aof, preamble, save string }{
		"RDB": {"no", "yes", "DEBUG RELOAD"}, "AOF": {"yes", "yes", "PING"},
		"RDB base": {"yes", "yes", "BGREWRITEAOF"}, "command base": {"yes", "no", "BGREWRITEAOF"},
	} {
		t.Run(name, func(t *testing.T) {
			n := startNode(t, "appendonly "+c.aof, "aof-use-rdb-preamble "+c.preamble)
			n.script("FT.CREATE flushed SCHEMA a TAG; FLUSHDB; MULTI; " + defineBooksAndTerms + "; HSET book:1 title a; EXEC; " +
				"SELECT 3; FT.CREATE dropped SCHEMA a TAG; FT.DROPINDEX dropped")
			n.do("FT.CREATE", "\xff\r\n\x00", "PREFIX", "1", "\xfe ", "SCHEMA", "\x00", "TAG")
			want := n.definitions()
			n.line(c.save)
			poll.Equal(t, "0", func() string { return n.info("persistence", "aof_rewrite_in_progress") }, "the rewrite")
			require.Equal(t, want, n.definitions())
			n.restart()
			require.Equal(t, want, n.definitions())
			n.requireDocuments("shelf", 1)
		})
	}
}

func TestReplicasFollowDefinitions(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, replica := startNode(t), startNode(t)
	replica.line("FT.CREATE own SCHEMA a TAG")
	primary.script(defineBooksAndTerms + "; HSET book:1 title a")
	replica.do("REPLICAOF", "127.0.0.1", primary.Port)
	poll.Equal(t, "up", func() string { return replica.info("replication", "master_link_status") }, "the link")
	replica.requireDocuments("shelf", 1)
	replica.rejects("FT.DROPINDEX books", "READONLY")
	for _, change := range []string{
		"MULTI; FT.CREATE b SCHEMA a TAG; SET k v; EXEC", "CLIENT KILL TYPE replica; FT.ALIASUPDATE shelf b", "FT.DROPINDEX books DD", "FLUSHALL",
	} {
		primary.script(change)
		require.Equal(t, "1", primary.line("WAIT 1 0").Str)
		require.Equal(t, primary.definitions(), replica.definitions(), change)
		require.Equal(t, primary.line("DEBUG DIGEST"), replica.line("DEBUG DIGEST"), change)
	}
	require.Equal(t, "1", primary.info("stats", "sync_full"))
}

func TestCommandsThatRedisHasPropagated(t *testing.T) {
	t.Parallel()
	var stream []byte
	for command := range strings.SplitSeq("MULTI; FT._CREATEIFNX a TEMPORARY 9 SKIPINITIALSCAN SCHEMA t TEXT; HSET k t x; EXEC; "+
		"FT._CREATEIFNX a SCHEMA t TAG; FT._ALTERIFNX a SCHEMA ADD n NUMERIC; _FT._ALIASADDIFNX x a; FT._ALIASDELIFX none; FT.DICTADD d word; "+
		"FT._CREATEIFNX svs SCHEMA v VECTOR SVS-VAMANA 0; FT.SYNUPDATE svs g a b; FT.CREATE b SCHEMA t TEXT; FT._DROPINDEXIFX b", ";") {
		stream = append(stream, client.EncodeCommands(strings.Fields(command))...)
	}
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "appendonly.aof"), stream, 0o600))
	n := startNode(t, "appendonly yes", "dir "+dir)
	n.requireDocuments("x", 1)
	loaded := n.definitions()
	n.script("FLUSHALL; FT.CREATE a SCHEMA t TEXT n NUMERIC; FT.ALIASADD x a; FT.DICTADD d word")
	require.Equal(t, n.definitions(), loaded)
}

func TestClusterNodeIgnoresSavedDefinitions(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.script(defineBooks + "; HSET book:1 title a; SAVE")
	n.args = append(n.args, "--cluster-enabled", "yes")
	n.restart()
	require.Equal(t, "1", n.line("DBSIZE").Str)
	require.Empty(t, n.indexNames())
	n.rejects("FT.CREATE books SCHEMA a TAG", "CLUSTER VOTERS SET 3")
	n.rejects("FT.DROPINDEX books DD", "Unknown Index name")
}
