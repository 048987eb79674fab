//go:build integration

package searchtest_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/valkeysearch"
	"clusternode/resp"
)

const (
	valkeyInfo      = "INFO server modules search"
	withValkeyIndex = "+module:name=search,ver=10200\r\n"
)

// sampleDefinitions are those of the sample index of valkey-search under the name i.
func sampleDefinitions(t *testing.T) string {
	n := startNode(t)
	n.line("FT.CREATE i " + valkeysearch.Equivalent)
	return n.definitions()
}

func writeFile(t *testing.T, name string, content []byte) (dir string) {
	dir = t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	return dir
}

func TestValkeyFilesBringTheirIndexes(t *testing.T) {
	t.Parallel()
	want, sample := sampleDefinitions(t), valkeysearch.Schema("i", 0)
	stems := valkeysearch.Schema("stems", 0) + valkeysearch.Number(12, 6)
	update := func(id, schema string) []string {
		return append([]string{"FT.INTERNAL_UPDATE"}, valkeysearch.Update(id, schema)...)
	}
	withBase := func(commands ...[]string) []byte {
		return append(valkeysearch.File(valkeysearch.Schema("old", 2)), client.EncodeCommands(commands...)...)
	}
	for name, c := range map[string]struct {
		file    string
		content []byte
		skipped string
	}{
		"RDB":              {"dump.rdb", valkeysearch.File(sample), ""},
		"RDB with a loss":  {"dump.rdb", valkeysearch.File(stems, sample), "1"},
		"AOF of a cluster": {"appendonly.aof", withBase(update("i", sample), update("{2}old", "")), ""},
		"AOF with a loss":  {"appendonly.aof", withBase(update("stems", stems), update("i", sample), update("{2}old", "")), "1"},
		"standalone AOF": {"appendonly.aof",
			withBase(strings.Fields("FT.CREATE i "+valkeysearch.Create), []string{"SELECT", "2"}, []string{"FT.DROPINDEX", "old"}), ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir, target := writeFile(t, c.file, c.content), startNode(t)
			restore := "restore " + target.Addr + " --yes --from " + filepath.Join(dir, c.file)
			if c.skipped == "" {
				requireTool(t, restore)
			} else {
				requireToolFails(t, restore, "MINSTEMSIZE")
			}
			require.Equal(t, want, target.definitions())

			directives := []string{"dir " + dir}
			if c.file != "dump.rdb" {
				directives = append(directives, "appendonly yes")
			}
			n := startNode(t, directives...)
			require.Equal(t, want, n.definitions())
			require.Equal(t, "v", n.line("GET k").Str)
			require.Equal(t, c.skipped, n.info("search", "search_skipped_definitions"))
			require.Equal(t, c.skipped != "", strings.Contains(n.line("INFO health").Str, "search_skipped"))
			n.do("JSON.SET", "d:1", "$", `{"s":"a,b","n":1}`)
			n.requireDocuments("i", 1)
			n.rejects("FT.INTERNAL_UPDATE i entry header", "only from a Valkey primary")
		})
	}
}

func TestToolsReadDefinitionsOfValkey(t *testing.T) {
	t.Parallel()
	source, target := startNode(t), startNode(t)
	info := "valkey_version:9.0.1\r\nsearch_number_of_indexes:2\r\n" // A managed service may hide the module.
	addr := disguise(t, source, map[string]string{
		valkeyInfo:  strings.TrimPrefix(string(client.EncodeCommands([]string{info})), "*1\r\n"),
		"FT._LIST":  nested("[ i ]"), // in each database
		"FT.INFO i": nested(valkeysearch.Info),
	})
	require.NotContains(t, requireTool(t, "sync "+target.Addr+" --yes --cutover --from "+addr), "WARNING")
	compare := "compare " + addr + " " + target.Addr
	requireTool(t, compare)
	target.script("SELECT 1; FT.DROPINDEX i")
	requireToolFails(t, compare, `db 1 search index "i": missing on the target`)
	target.line("FT.CREATE i " + strings.Replace(valkeysearch.Equivalent, "EF_RUNTIME 30", "EF_RUNTIME 31", 1))
	requireToolFails(t, compare, "the definitions differ")
	target.script("FT.DROPINDEX i; FT.CREATE i " + strings.Replace(valkeysearch.Equivalent, "$.n AS n NUMERIC", "", 1) + " $.n AS n NUMERIC SORTABLE")
	requireTool(t, compare)
}

func TestAMissingIndexIsNoSuccess(t *testing.T) {
	t.Parallel()
	const denied = "-NOPERM User u has no permissions to run this command\r\n"
	for name, c := range map[string]struct{ list, info, want string }{
		"FT._LIST is denied": {denied, "", "of unknown name"},
		"FT.INFO is denied":  {nested("[ i ]"), denied, "NOPERM"},
		"unsupported":        {nested("[ i ]"), nested(strings.Replace(valkeysearch.Info, "min_stem_size 4", "min_stem_size 6", 1)), "MINSTEMSIZE"},
	} {
		t.Run(name, func(t *testing.T) {
			source, target := startNode(t), startNode(t)
			source.line("SET k v")
			addr := disguise(t, source, map[string]string{valkeyInfo: withValkeyIndex, "FT._LIST": c.list, "FT.INFO i": c.info, "SELECT 1": "-ERR DB index is out of range\r\n"})
			sync := "sync " + target.Addr + " --yes --cutover --from " + addr
			requireToolFails(t, sync, c.want)
			require.Equal(t, "0", target.line("DBSIZE").Str)
			_, list, found := strings.Cut(requireTool(t, sync+" --allow-missing-indexes --json"), `"indexes_left_out"`)
			require.True(t, found)
			require.Contains(t, list, c.want)
			require.Equal(t, "v", target.line("GET k").Str)
		})
	}
}

func TestSyncFailsForAnIndexThatAppearsLater(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"cutover", "interrupt"} {
		t.Run(end, func(t *testing.T) {
			t.Parallel()
			source, target := startNode(t), startNode(t)
			target.line("ACL SETUSER default -ft.create")
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			answers, typed, err := os.Pipe()
			require.NoError(t, err)
			defer answers.Close()
			defer typed.Close()
			shown, out := io.Pipe()
			status := make(chan int, 1)
			go func() {
				defer out.Close()
				streams := cli.Streams{In: answers, Out: out, Err: out, Getenv: func(string) string { return "" }}
				status <- cli.Run(ctx, []string{"sync", target.Addr, "--cutover", "--from", source.Addr}, streams)
			}()
			_, err = typed.WriteString("yes\n")
			require.NoError(t, err)
			var output string
			for lines := bufio.NewScanner(shown); lines.Scan(); {
				output += lines.Text() + " "
				if strings.Contains(lines.Text(), "All shards are copied") {
					source.line("FT.CREATE late SCHEMA a TAG")
				}
				if strings.Contains(lines.Text(), "All shards are copied") && end == "cutover" {
					_, err = typed.WriteString("yes\n")
					require.NoError(t, err)
				}
				if strings.Contains(lines.Text(), `"late"`) && end == "interrupt" {
					interrupt()
				}
			}
			require.NotZero(t, <-status, output)
			require.Contains(t, output, `cannot copy the search index "late"`)
			source.line("SET writable yes")
		})
	}
}

func TestImportCopiesIndexes(t *testing.T) {
	t.Parallel()
	source, target := startNode(t), startSharing(t)[0]
	source.script(defineBooksAndTerms)
	source.addBooks(20)
	denied := disguise(t, source, map[string]string{valkeyInfo: withValkeyIndex, "FT._LIST": "-NOPERM no\r\n"})
	imports := "import " + target.Addr + " --yes --copy --from "
	requireToolFails(t, imports+denied, "--allow-missing-indexes")
	require.Equal(t, "0", target.line("DBSIZE").Str)
	require.Contains(t, requireTool(t, imports+denied+" --allow-missing-indexes --json"), `"indexes_left_out"`)

	require.Contains(t, requireTool(t, imports+source.Addr), "Search indexes imported: 1")
	awaitDefinitions(source.definitions(), target)
	target.requireDocuments("shelf", 20)
}

// valkeyPrimary accepts one replica, and sends it a file and a stream.
func valkeyPrimary(t *testing.T, file, stream []byte) (port string) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		for in := bufio.NewReader(conn); ; {
			v, err := resp.ReadValue(in, resp.DefaultReplyLimits)
			if err != nil {
				return
			}
			if words := strings.Join(client.ElementTexts(v), " "); strings.HasPrefix(words, "PSYNC") {
				fmt.Fprintf(conn, "+FULLRESYNC %040d 0\r\n$%d\r\n%s%s", 1, len(file), file, stream)
			} else if !strings.HasPrefix(words, "REPLCONF ACK") {
				fmt.Fprint(conn, "+OK\r\n")
			}
		}
	}()
	_, port, _ = net.SplitHostPort(listener.Addr().String())
	return port
}

func TestReplicaOfValkeyFollowsIndexes(t *testing.T) {
	t.Parallel()
	stream := client.EncodeCommands(
		append([]string{"FT.INTERNAL_UPDATE"}, valkeysearch.Update("{2}old", "")...),
		strings.Fields("FT.CREATE custom PUNCTUATION ,. SCHEMA t TEXT"),
		strings.Fields("SET done yes"),
	)
	replica := startNode(t)
	replica.do("REPLICAOF", "127.0.0.1", valkeyPrimary(t, valkeysearch.File(valkeysearch.Schema("i", 0), valkeysearch.Schema("old", 2)), stream))
	poll.Equal(t, "yes", func() string { return replica.try("GET", "done").Str }, "the stream")
	require.Equal(t, sampleDefinitions(t), replica.definitions())
	require.Equal(t, "1", replica.info("search", "search_skipped_definitions"))
	require.Empty(t, replica.info("replication", "replica_diverged"))
}

func TestCheckWarnsOfSkippedDefinitions(t *testing.T) {
	t.Parallel()
	dir := writeFile(t, "dump.rdb", valkeysearch.File(valkeysearch.Schema("i", 0)))
	n := startNode(t, "dir "+dir, "cluster-enabled yes")
	check := func() string {
		output, _ := runTool(t.Context(), t, "check "+n.Addr)
		return output
	}
	require.Contains(t, check(), "has skipped search index definitions")
	require.Contains(t, check(), "CONFIG RESETSTAT")
	n.line("SAVE")
	n.line("CONFIG RESETSTAT")
	require.NotContains(t, check(), "has skipped")
	n.restart()
	require.NotContains(t, check(), "has skipped")
}

// Only valkey-search writes a plain FT.CREATE, so only that form gets its default separator.
func TestReplayedJSONTagsKeepTheirServersSeparator(t *testing.T) {
	t.Parallel()
	const schema = " j ON JSON SCHEMA $.t AS t TAG"
	matches := func(n *node) string {
		n.do("JSON.SET", "d", "$", `{"t":"a,b"}`)
		return n.line("FT.SEARCH j @t:{a} NOCONTENT").Elems[0].Str
	}
	own := startNode(t, "appendonly yes")
	own.line("FT.CREATE" + schema)
	own.restart()
	require.Equal(t, "0", matches(own))
	for command, want := range map[string]string{"FT._CREATEIFNX": "0", "FT.CREATE": "1"} {
		dir := writeFile(t, "appendonly.aof", client.EncodeCommands(strings.Fields(command+schema)))
		require.Equal(t, want, matches(startNode(t, "dir "+dir, "appendonly yes")), command)
	}
}
