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

// recordIndexes records a standalone server with an index and its graph file.
func recordIndexes(t *testing.T, bin testserver.Binary, dir string) {
	s := testserver.Start(t, bin, testserver.Options{Args: append(indexArgs(dir), "--save", "3600 1")})
	dial(t, s).fillIndex()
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

// recordArchive records an archive, and a server that has stopped during an outage of the store.
func recordArchive(t *testing.T, bin testserver.Binary, dir string) {
	mount := filepath.Join(t.TempDir(), "mount")
	require.NoError(t, os.Mkdir(mount, 0o755))
	s := startArchiving(t, bin, "", filepath.Join(mount, "store"))
	c := dial(t, s)
	c.fillNewTypes("uploaded:")
	written := time.Now().UnixMilli()
	poll.Until(t, func() bool {
		point, _ := strconv.ParseInt(info(t, s, "archive_restore_point_ms"), 10, 64) // 0 before the first one
		return point > written
	}, "the upload")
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
