//go:build integration

package searchtest_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

const createBooks = "FT.CREATE books PREFIX 1 book: SCHEMA title TEXT"

func TestFlushDropsIndexes(t *testing.T) {
	t.Parallel()
	nodes := startSharing(t, "cluster-databases 3", "cluster-pinned-from 2")
	proxy := nodes[2].proxySession("PING")
	requireIndex := func(n *node) {
		t.Helper()
		require.Contains(t, n.try("FT.CREATE", "books", "SCHEMA", "x", "TAG").Str, "already exists")
	}
	proxy.line(createBooks)
	proxy.line("FLUSHALL")
	requireIndex(proxy)

	for _, n := range nodes {
		n.line("CONFIG SET search-flush-drops-indexes yes")
	}
	for range 20 {
		proxy.addBooks(5)
		proxy.line("FLUSHALL")
		proxy.line(createBooks)
	}

	proxy.addBooks(40)
	nodes[0].line("FLUSHALL")
	requireIndex(nodes[0])
	require.Contains(t, nodes[1].try("FLUSHALL", "SOON").Str, "syntax error")
	requireIndex(nodes[0])
	nodes[1].line("FLUSHDB ASYNC")
	nodes[0].line(createBooks)

	for _, db := range []string{"1", "2"} {
		other := nodes[0].proxySession("SELECT " + db)
		other.line(createBooks)
		other.addBooks(5)
		other.line("FLUSHDB")
		other.line(createBooks)
		requireIndex(proxy)
	}
}

func TestUndoingAFlushRestoresIndexes(t *testing.T) {
	t.Parallel()
	url := "file://" + t.TempDir()
	nodes := startSharing(t, "enable-protected-configs yes", "search-flush-drops-indexes yes")
	for _, n := range nodes[:2] {
		n.line("CONFIG SET archive-url", url)
		poll.Equal(t, "active", func() string { return n.info("archive", "archive_state") }, "the base")
	}
	for _, n := range nodes {
		n.line("CONFIG SET masterauth " + adminPassword + " requirepass " + adminPassword)
	}
	for name, options := range map[string]string{"wide": " SHARDED", "narrow": ""} {
		password := "password-of-the-tenant-" + name
		nodes[0].line("CLUSTER TENANT ADD " + name + options + " PASSWORD " + password)
		tenant := nodes[0].proxySession("AUTH " + name + " " + password)
		tenant.line(createBooks)
		tenant.addBooks(20)
		time.Sleep(300 * time.Millisecond) // every shard records the index
		tenant.line("FLUSHALL")
		require.Empty(t, tenant.line("FT._LIST").Elems)

		poll.Until(t, func() bool {
			time.Sleep(200 * time.Millisecond) // each attempt reads the archive
			output, _ := runTool(t.Context(), t, "archive "+url+" flushes --tenant "+name)
			at := strings.TrimSuffix(regexp.MustCompile(`\S+ FLUSHDB`).FindString(output), " FLUSHDB")
			output, status := runTool(t.Context(), t, "restore "+nodes[0].Addr+" -a "+adminPassword+" --yes --missing-only --from "+url+" --tenant "+name+" --at "+at)
			t.Log(output)
			return status == 0
		}, "the restore")
		tenant.requireDocuments("books", 20)
	}
}
