//go:build integration

package regions

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const (
	library     = "#!lua name=lib\nredis.register_function{function_name='answer', callback=function() return 42 end, flags={'no-writes'}}"
	tenantLogin = "AUTH shop shop-password-0123456789"
)

// awaitShared waits until the nodes have applied and saved the shared state of the first.
func awaitShared(t *testing.T, nodes []*node) {
	t.Helper()
	status := func(n *node, field string) string { return client.FieldOf(n.do("CLUSTER SHARED STATUS"), field) }
	for _, n := range nodes {
		poll.Until(t, func() bool {
			return status(n, "state") == "current" && status(n, "applied-version") == status(nodes[0], "version")
		}, "the shared state on "+n.Addr)
	}
}

func restart(t *testing.T, nodes []*node) {
	for _, n := range nodes {
		require.NoError(t, n.Restart())
	}
}

// restored returns a new server with the data of a source of `cluster restore`.
func restored(t *testing.T, from string) *node {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	n := &node{Server: testserver.Start(t, bin, testserver.Options{}), t: t}
	status, out := admin(t, "restore", n.Addr, "--from", from, "--tenant", "default", "--no-shared", "--yes")
	require.Zero(t, status, out)
	return n
}

func TestEverythingContinuesAfterAPromotion(t *testing.T) {
	archive := "file://" + filepath.Join(t.TempDir(), "archive")
	c := form(t, 1, 3, 2, "--proxy-port PORT --appendonly yes --requirepass "+password+" --masterauth "+password+" --archive-url "+archive)
	old := c.east[0]
	old.do("CLUSTER CONFIG SET cluster-shared-users yes cluster-shared-functions yes maxclients 777")
	old.do("ACL SETUSER app on >app-password ~* +@all")
	old.do("FUNCTION LOAD", library)
	old.do("CLUSTER TENANT ADD shop PASSWORD shop-password-0123456789")
	old.do("FT.CREATE books ON HASH PREFIX 1 book: SCHEMA title TEXT")
	old.do("HSET book:1 title regions")
	require.Equal(t, "OK", old.proxySession(tenantLogin, "SET cart full").Str)
	old.do("SET early 1")
	awaitShared(t, c.all())

	// The standbys learn of one more version of the shared state, but end up without its content.
	files := map[string][]byte{}
	for _, n := range c.west {
		poll.Equal(t, "1", func() string { return n.session("READONLY", "GET early").Str }, "the standby to catch up")
		require.NoError(t, n.Stop(poll.Limit))
		name := filepath.Join(n.Dir, "nodes.conf.shared")
		content, err := os.ReadFile(name)
		require.NoError(t, err)
		files[name] = content
	}
	restart(t, c.west)
	old.do("ACL SETUSER late on >late-password")
	c.awaitActive("east", c.all())
	awaitShared(t, c.all())
	for _, n := range c.west {
		require.NoError(t, n.Stop(poll.Limit))
	}
	for name, content := range files {
		require.NoError(t, os.WriteFile(name, content, 0o600))
	}
	old.do("SET late 1")
	for _, n := range c.east {
		n.Crash()
	}

	restart(t, c.west)
	c.west[0].change("PROMOTE west")
	c.awaitActive("west", c.west)
	awaitShared(t, c.west)
	promoted := primaryOf(c.west)
	require.Equal(t, "1", promoted.session("AUTH app app-password", "GET early").Str)
	require.Contains(t, promoted.reply("AUTH late late-password"), "WRONGPASS")
	require.Equal(t, "777", promoted.do("CONFIG GET maxclients").Elems[1].Str)
	require.Equal(t, "42", promoted.do("FCALL answer 0").Str)
	require.Equal(t, "full", promoted.proxySession(tenantLogin, "GET cart").Str)
	promoted.do("ACL SETUSER new on >new-password")
	promoted.do("HSET book:2 title regions")
	written := time.Now()
	poll.Equal(t, "2", func() string {
		if v, err := promoted.Do("FT.SEARCH", "books", "regions", "NOCONTENT"); err == nil {
			return v.Elems[0].Str
		}
		return ""
	}, "the index to have both documents")

	// The old nodes become standbys, and retain the write that the promotion has given up.
	restart(t, c.east)
	c.awaitActive("west", c.all())
	awaitShared(t, c.all())
	require.Equal(t, "OK", old.reply("AUTH new new-password"))
	require.Equal(t, "0", old.session("READONLY", "EXISTS late").Str)
	require.Equal(t, "1", restored(t, filepath.Join(old.Dir, "retained")).reply("GET late"))
	poll.Contains(t, "retained", func() string { return old.info("retained_files_warning_dirs") })

	poll.Until(t, func() bool {
		latest, _ := strconv.ParseInt(promoted.info("archive_restore_point_ms"), 10, 64) // 0 if there is none
		return latest > written.UnixMilli()
	}, "the archive to have the writes of the new region")
	latest := restored(t, archive)
	require.Equal(t, "2", latest.do("EXISTS early book:1").Str)
	require.Equal(t, "1", latest.do("EXISTS book:2").Str)
	require.Equal(t, "0", latest.do("EXISTS late").Str)
}
