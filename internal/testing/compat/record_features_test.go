//go:build release

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// fillIndex creates the index of searchResults and its documents.
func (c client) fillIndex() {
	c.do(strings.Fields("FT.CREATE products PREFIX 1 product: SCHEMA name TEXT color TAG price NUMERIC SORTABLE " +
		"v VECTOR HNSW 6 TYPE UINT8 DIM 4 DISTANCE_METRIC L2")...)
	c.do("FT.ALIASADD", "shop", "products")
	c.do("FT.SYNUPDATE", "products", "footwear", "shoe", "sneaker")
	for i := range 20 {
		c.do(strings.Fields(fmt.Sprintf("HSET product:%d name shoe color c%d price %[1]d v %04[3]d", i, i%5, i*3))...)
	}
}

// fillExtendedIndex creates the indexes and the dictionary of extendedSearchResults, which 0.4.0 cannot use.
func (c client) fillExtendedIndex() {
	c.do(strings.Fields("FT.CREATE places PREFIX 1 {b}place: LANGUAGE chinese SCHEMA city TEXT " +
		"owner TEXT PHONETIC dm:en area GEOSHAPE SPHERICAL")...)
	c.do("FT.DICTADD", "names", "Stephan", "Marie")
	c.do("HSET", "{b}place:1", "city", "北京大学", "owner", "Stephen", "area", "POLYGON((1 1, 4 1, 4 4, 1 4, 1 1))")
	c.do("HSET", "{b}place:2", "city", "上海", "owner", "Mary", "area", "POINT(20 20)")
}

// recordSegments records a standalone server with an index that is large enough for an index file.
func recordSegments(t *testing.T, bin testserver.Binary, dir string) {
	s := testserver.Start(t, bin, testserver.Options{Args: []string{"--save", "3600 1"}})
	c := dial(t, s)
	for i := range segmentDocuments {
		words := strings.ReplaceAll(series("w%dx@", 50), "@", strconv.Itoa(i))
		c.do("HSET", fmt.Sprint("page:", i), "text", words, "n", strconv.Itoa(i))
	}
	c.do(strings.Fields("FT.CREATE pages SCHEMA text TEXT text AS tags TAG n NUMERIC SORTABLE")...)
	writeFile(t, dir+".txt", segmentResults(t, s))
	poll.Until(t, func() bool { // only sealed segments are saved, and the index seals them in the background
		c.do("SAVE")
		return !strings.Contains(c.do("INFO", "search").Str, "search_indexes_saved:0")
	}, "the index file")
	require.NoError(t, s.Stop(deadline))
	copyNodeFiles(t, s, dir)
	require.Len(t, glob(t, dir, "search-*.index"), 1)
}

// recordIndexes records a standalone server with an index and its graph file.
func recordIndexes(t *testing.T, bin testserver.Binary, dir string) {
	s := testserver.Start(t, bin, testserver.Options{Args: append(indexArgs(dir), "--save", "3600 1")})
	dial(t, s).fillIndex()
	dial(t, s).fillExtendedIndex()
	writeFile(t, dir+".txt", searchResults(t, s))
	require.NoError(t, s.Stop(deadline))
	copyNodeFiles(t, s, dir)
}

// recordTenants records a backup and the directories of a cluster with an index, a pinned tenant and a sharded tenant.
func recordTenants(t *testing.T, bin testserver.Binary, dir string) {
	nodes := startPiloted(t, bin, "", freePorts(t, len(pilotedNodes)), "--appendonly", "yes")
	primary := awaitGoal(t, nodes, 1)[0]
	c := dial(t, primary)
	c.fillIndex()
	withPassword(t, nodes, func() {
		admin(t, bin, "tenant", primary.Addr, "add", "cache", "--sharded", "-a", "admin")
		admin(t, bin, "tenant", primary.Addr, "add", "jobs", "--maxmemory", "5mb", "-a", "admin")
	})
	c.fillExtendedIndex()
	library := "#!lua name=own\nredis.register_function('f', function() end)"
	c.do("CLUSTER", "TENANT", "SETFUNCTIONS", "jobs", library)
	for _, tenant := range c.do("CLUSTER", "TENANT", "LIST").Elems {
		c.do("SELECT", c.tenantDatabase(tenant))
		c.do("SET", "owner", tenantField(tenant, "name"))
	}
	backup := filepath.Join(filepath.Dir(dir), "tenantbackup")
	state := tenantState(t, primary)
	writeFile(t, dir+".txt", state)
	writeFile(t, backup+".txt", state)
	admin(t, bin, "backup", primary.Addr, "--to", backup)
	for _, s := range nodes {
		awaitAOF(t, s)
		do(t, s, "CLUSTER", "SAVECONFIG")
	}
	for _, s := range nodes {
		require.NoError(t, s.Signal(syscall.SIGSTOP))
	}
	for i, s := range nodes {
		s.Crash()
		copyNodeFiles(t, s, filepath.Join(dir, pilotedNodes[i]))
	}
}

// awaitUpload waits until the archive has all writes so far.
func awaitUpload(t *testing.T, s *testserver.Server) {
	written := time.Now().UnixMilli()
	poll.Until(t, func() bool {
		point, _ := strconv.ParseInt(info(t, s, "archive_restore_point_ms"), 10, 64) // 0 before the first one
		return point > written
	}, "the upload")
}

// recordFlush records an archive with a FLUSHALL between segments whose names say that they have none.
func recordFlush(t *testing.T, bin testserver.Binary, dir string) {
	store := filepath.Join(t.TempDir(), "store")
	s := startArchiving(t, bin, "", store)
	c := dial(t, s)
	awaitUpload(t, s)
	writeFile(t, filepath.Join(dir, "since"), time.Now().UTC().Format(time.RFC3339Nano))
	c.fillFieldTTLs("")
	writeFile(t, dir+".txt", content(t, s))
	awaitUpload(t, s)
	c.do("FLUSHALL")
	awaitUpload(t, s)
	c.do("SET", "later", "yes")
	awaitUpload(t, s)
	require.NoError(t, s.Stop(deadline))
	require.NoError(t, os.CopyFS(filepath.Join(dir, "store"), os.DirFS(store)))
}

// recordRetained records a replica that has lost its keys to an empty primary twice. Its first retained set is a
// snapshot, and the second one has links to its AOF.
func recordRetained(t *testing.T, bin testserver.Binary, dir string) {
	empty := testserver.Start(t, bin, testserver.Options{Args: []string{"--repl-diskless-sync-delay", "0"}})
	s := testserver.Start(t, bin, testserver.Options{Args: []string{"--save", "3600 1"}})
	c := dial(t, s)
	var want string
	loseKeys := func(set string) {
		c.fillFieldTTLs(set + ":")
		c.do("SELECT", "3")
		c.fillExtendedStream(set + ":")
		c.do("SELECT", "0")
		want += content(t, s)
		c.do("REPLICAOF", "127.0.0.1", strconv.Itoa(empty.Port))
		poll.Equal(t, "up", func() string { return info(t, s, "master_link_status") }, "the full resynchronization")
		c.do("REPLICAOF", "NO", "ONE")
	}
	loseKeys("first")
	c.do("CONFIG", "SET", "appendonly", "yes")
	awaitAOF(t, s)
	loseKeys("second")
	writeFile(t, dir+".txt", want+retainedState(t, s))
	awaitAOF(t, s)
	require.NoError(t, s.Stop(deadline))
	copyNodeFiles(t, s, dir)
	require.FileExists(t, filepath.Join(dir, "retained", "dump.rdb"))
	require.DirExists(t, filepath.Join(dir, "retained.2", "appendonlydir"))
}

// recordArchive records an archive, and a server that has stopped during an outage of the store.
func recordArchive(t *testing.T, bin testserver.Binary, dir string) {
	mount := filepath.Join(t.TempDir(), "mount")
	require.NoError(t, os.Mkdir(mount, 0o755))
	s := startArchiving(t, bin, "", filepath.Join(mount, "store"))
	c := dial(t, s)
	c.fillNewTypes("uploaded:")
	awaitUpload(t, s)
	writeFile(t, filepath.Join(dir, "uploaded"), content(t, s))

	require.NoError(t, os.Rename(mount, mount+".away"))
	c.fillSketches("spooled:")
	writeFile(t, dir+".txt", content(t, s))
	at := time.Now().Add(2 * time.Second) // after the mark that follows the last write
	writeFile(t, filepath.Join(dir, "spooled-at"), at.UTC().Format(time.RFC3339Nano))
	time.Sleep(time.Until(at) + time.Millisecond)
	c.do("CONFIG", "SET", "save", "3600 1", "shutdown-timeout", "1")
	require.NoError(t, s.Stop(deadline))
	copyNodeFiles(t, s, filepath.Join(dir, "node"))
	require.NoError(t, os.CopyFS(dir, os.DirFS(mount+".away")))
}
