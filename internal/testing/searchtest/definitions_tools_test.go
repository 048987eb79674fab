//go:build integration

package searchtest_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/internal/admin/client"
	"clusternode/internal/search/catalog"
	"clusternode/internal/sharedstate"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/valkeysearch"
	"clusternode/resp"
)

// runTool runs a subcommand of clusternode cluster, and returns its output on one line.
func runTool(ctx context.Context, t *testing.T, command string) (output string, status int) {
	var out strings.Builder
	var errors strings.Builder
	home := t.TempDir()
	getenv := func(name string) string { return map[string]string{"HOME": home}[name] }
	status = cli.Run(ctx, strings.Fields(command), cli.Streams{In: strings.NewReader(""), Out: &out, Err: &errors, Getenv: getenv})
	return strings.Join(strings.Fields(out.String()+errors.String()), " "), status
}

func requireTool(t *testing.T, command string) string {
	t.Helper()
	output, status := runTool(t.Context(), t, command)
	require.Zero(t, status, output)
	return output
}

func requireToolFails(t *testing.T, command, part string) {
	t.Helper()
	output, status := runTool(t.Context(), t, command)
	require.Equal(t, 1, status, output)
	require.Contains(t, output, part)
}

func TestBackupCarriesDefinitions(t *testing.T) {
	t.Parallel()
	source, target, cluster := startNode(t, "appendonly yes"), startNode(t), startSharing(t)[0]
	source.script(defineBooksAndTerms)
	source.addBooks(20)
	for _, pair := range [][2]*node{{source, cluster}, {cluster, target}} {
		dir := t.TempDir()
		requireTool(t, "backup "+pair[0].Addr+" --to "+dir)
		requireTool(t, "restore "+pair[1].Addr+" --yes --from "+dir)
		require.Equal(t, source.definitions(), pair[1].definitions())
		pair[1].requireDocuments("shelf", 20)
	}
	compare := "compare " + cluster.Addr + " " + target.Addr
	requireTool(t, compare)
	for _, step := range [][2]string{
		{"FT.ALIASDEL shelf", "the aliases differ"}, {"FT.SYNUPDATE books g fable", "the synonyms differ"}, {"FT.ALTER books SCHEMA ADD a TAG", "the definitions differ"},
	} {
		target.line(step[0])
		requireToolFails(t, compare, `search index "books": `+step[1])
	}
	target.script("FT.DICTADD terms extra; FT.DICTDEL terms fable")
	requireToolFails(t, compare, `search dictionary "terms": the words differ`)
	fromAOF := "restore " + target.Addr + " --yes --from " + source.Dir
	requireToolFails(t, fromAOF+" --missing-only", "another definition")
	requireTool(t, fromAOF+" --replace")
	requireTool(t, compare)
	target.script("SELECT 5; FT.CREATE empty SCHEMA a TAG")
	requireToolFails(t, compare, `db 5 search index "empty": only on the target`)
}

func TestToolsSeeDictionariesWithoutIndexes(t *testing.T) {
	t.Parallel()
	source, target, dir := startNode(t), startNode(t), t.TempDir()
	source.script("SELECT 3; FT.DICTADD terms fable")
	requireToolFails(t, "compare "+source.Addr+" "+target.Addr, `db 3 search dictionary "terms"`)
	requireTool(t, "backup "+source.Addr+" --to "+dir)
	requireTool(t, "restore "+target.Addr+" --yes --from "+dir)
	require.Equal(t, source.definitions(), target.definitions())
}

func TestArchiveCarriesDefinitions(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"standalone", "cluster"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			url := "file://" + t.TempDir()
			var primaries []*node
			if mode == "cluster" {
				primaries = startSharing(t, "enable-protected-configs yes")[:2]
			} else {
				primaries = []*node{startNode(t, "enable-protected-configs yes")}
			}
			source, target := primaries[0], startNode(t)
			source.script("FT.CREATE kept SCHEMA a TAG; FT.CREATE dropped SCHEMA a TAG")
			for _, n := range primaries {
				n.line("CONFIG SET archive-url", url)
				poll.Equal(t, "active", func() string { return n.info("archive", "archive_state") }, "the base")
			}
			source.script("FT.DROPINDEX dropped; " + defineBooksAndTerms)
			if mode == "standalone" {
				source.script("SELECT 1; FT.CREATE flushed SCHEMA a TAG; FLUSHDB")
			}
			poll.Until(t, func() bool {
				time.Sleep(200 * time.Millisecond) // each attempt is a whole restore
				target.line("FLUSHALL")
				_, status := runTool(t.Context(), t, "restore "+target.Addr+" --yes --from "+url)
				return status == 0 && target.definitions() == source.definitions()
			}, "a point with the changes")
		})
	}
}

func TestSyncFollowsDefinitions(t *testing.T) {
	t.Parallel()
	source, target := startSharing(t)[0], startNode(t)
	source.script(defineBooksAndTerms + "; FT.CREATE old SCHEMA a TAG; FT.ALIASADD gone books")
	source.proxySession("PING").addBooks(20)
	sync := "sync " + target.Addr + " --yes --from " + source.Addr
	target.line("FT.CREATE books SCHEMA other TAG")
	requireToolFails(t, sync, "another definition")

	ctx, interrupt := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		output, _ := runTool(ctx, t, sync+" --replace")
		t.Log(output)
	}()
	defer func() {
		interrupt()
		<-ended
	}()
	awaitDefinitions(source.definitions(), target)
	source.script("FT.DROPINDEX old; FT.ALIASDEL gone; FT.ALTER books SCHEMA ADD a TAG; FT.SYNUPDATE books h a b; FT.DICTDEL terms fable; FT.DICTADD more myth")
	awaitDefinitions(source.definitions(), target)
	poll.Equal(t, "20", func() string { return target.line("DBSIZE").Str }, "the keys")
	target.requireDocuments("shelf", 20)
}

var nested = valkeysearch.Reply

// disguise relays connections to a node, but answers some commands itself. Those must not be pipelined.
func disguise(t *testing.T, n *node, replies map[string]string) (addr string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	relay := func(front net.Conn) {
		defer front.Close()
		back, err := net.Dial("tcp", n.Addr)
		if err != nil {
			return
		}
		defer back.Close()
		go func() { _, _ = io.Copy(front, back) }() // until either is closed
		for in := bufio.NewReader(front); err == nil; {
			var v resp.Value
			if v, err = resp.ReadValue(in, resp.DefaultReplyLimits); err != nil {
				return
			}
			if reply, ok := replies[strings.Join(client.ElementTexts(v), " ")]; ok {
				_, err = io.WriteString(front, reply)
			} else {
				_, err = back.Write(client.EncodeCommands(client.ElementTexts(v)))
			}
		}
	}
	go func() {
		for front, err := listener.Accept(); err == nil; front, err = listener.Accept() {
			go relay(front)
		}
	}()
	return listener.Addr().String()
}

func TestSyncReadsDefinitionsOfRedis(t *testing.T) {
	t.Parallel()
	source, target := startNode(t), startNode(t)
	source.do("JSON.SET", "p:1", "$", `{"t":"a","n":2}`)
	addr := disguise(t, source, map[string]string{
		"INFO server modules search": nested("module:name=search,ver=80200"),
		"FT._LIST":                   nested("[ products graphs gone ]"),
		"FT.INFO products": nested(`[ index_name products index_options [ NOFREQS MAXTEXTFIELDS ]
			index_definition [ key_type JSON prefixes [ p: q: ] filter @n>1 default_language german default_score 0.5 indexes_all false ]
			attributes [ [ identifier $.t attribute t type TEXT WEIGHT 2 SORTABLE NOSTEM ] [ identifier $.g attribute g type TAG SEPARATOR '' CASESENSITIVE ]
			[ identifier $.n attribute n type NUMERIC SORTABLE UNF ] [ identifier $.s attribute s type GEOSHAPE coord_system FLAT ]
			[ identifier $.v attribute v type VECTOR algorithm HNSW data_type FLOAT32 dim 4 distance_metric COSINE M 8 ef_construction 50 INDEXMISSING ] ]
			num_docs 1 stopwords_list [ ] ]`),
		"FT.SYNDUMP products":   nested("[ boy [ a ] child [ a b ] ]"),
		"FT.ALIASLIST products": nested("[ shop ]"),
		"FT.INFO graphs":        nested("[ index_definition [ key_type HASH prefixes [ '' ] ] attributes [ [ identifier s attribute s type VECTOR algorithm SVS-VAMANA compression LVQ8 ] ] ]"),
		"FT.SYNDUMP graphs":     nested("[ ]"),
		"FT.ALIASLIST graphs":   "-ERR unknown command 'FT.ALIASLIST'\r\n",
	})
	sync := "sync " + target.Addr + " --yes --cutover --from " + addr
	requireToolFails(t, sync, "--allow-missing-indexes")
	output := requireTool(t, sync+" --allow-missing-indexes")
	require.Contains(t, output, `"graphs" (COMPRESSION is not supported`)
	require.Contains(t, output, "cannot list the aliases")
	target.requireDocuments("shop", 1)
	requireToolFails(t, "compare "+addr+" "+target.Addr, "found 1 difference")

	copied := target.definitions()
	target.script(`FLUSHALL; FT.CREATE products ON JSON PREFIX 2 p: q: FILTER @n>1 LANGUAGE german SCORE 0.5 NOFREQS STOPWORDS 0 SCHEMA
		$.t AS t TEXT WEIGHT 2 NOSTEM SORTABLE $.g AS g TAG CASESENSITIVE $.n AS n NUMERIC SORTABLE $.s AS s GEOSHAPE FLAT
		$.v AS v VECTOR HNSW 10 TYPE FLOAT32 DIM 4 DISTANCE_METRIC COSINE M 8 EF_CONSTRUCTION 50 INDEXMISSING;
		FT.SYNUPDATE products a boy child; FT.SYNUPDATE products b child; FT.ALIASADD shop products`)
	require.Equal(t, target.definitions(), copied)
}

func TestRestoreFromTheAOFOfAClusterNode(t *testing.T) {
	t.Parallel()
	source, target := startSharing(t)[1], startNode(t)
	source.script("FT.CREATE dropped SCHEMA a TAG; SET a v; CONFIG SET appendonly yes")
	poll.Until(t, func() bool {
		return source.info("persistence", "aof_rewrite_scheduled") == "0" && source.info("persistence", "aof_rewrite_in_progress") == "0"
	}, "the AOF")
	source.script("FT.DROPINDEX dropped; " + defineBooks)
	want := source.definitions()
	poll.Until(t, func() bool {
		content, _ := os.ReadFile(source.Dir + "/nodes.conf.shared")
		states, _ := sharedstate.ParseFile(content)
		return slices.ContainsFunc(states, func(h sharedstate.Held) bool { return h.Committed && catalog.Read(h.State, nil).Encode() == want })
	}, "the saved commit")
	source.stop()
	requireTool(t, "restore "+target.Addr+" --yes --from "+source.Dir)
	require.Equal(t, want, target.definitions())
}
