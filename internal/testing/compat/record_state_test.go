//go:build release

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// recordCluster records the directories of a cluster with numbered databases whose nodes all lose power at once.
func recordCluster(t *testing.T, bin testserver.Binary, dir string) {
	primaries := testserver.StartCluster(t, bin, 2, clusterArgs(dir)...)
	nodes := []*testserver.Server{primaries[0], testserver.StartNodes(t, bin, 1, clusterArgs(dir)...)[0], primaries[1]}
	replicate(t, bin, nodes[1], nodes[0])
	awaitReplication(t, nodes[0], nodes[1], isSynchronous(dir))
	for i, tag := range []string{"{b}", "{a}"} {
		c := dial(t, primaries[i])
		c.loadLibrary("everywhere")
		c.fillFieldTTLs(tag)
		c.do("SELECT", "3")
		c.fillExtendedStream(tag)
	}
	writeFile(t, dir+".txt", content(t, primaries...))
	awaitReplication(t, nodes[0], nodes[1], isSynchronous(dir))
	for _, s := range nodes {
		poll.Until(t, func() bool {
			return info(t, s, "aof_rewrite_scheduled") == "0" && info(t, s, "aof_rewrite_in_progress") == "0" &&
				strings.Contains(do(t, s, "CLUSTER", "NODES").Str, "slave")
		}, "the first base file and the replica's record")
		do(t, s, "SAVE")
		do(t, s, "CLUSTER", "SAVECONFIG")
	}
	for _, s := range nodes {
		require.NoError(t, s.Signal(syscall.SIGSTOP))
	}
	for i, s := range nodes {
		s.Crash()
		to := filepath.Join(dir, clusterNodes[i])
		copyFile(t, s, "nodes.conf", to)
		copyFile(t, s, "dump.rdb", to)
		if isSynchronous(dir) {
			require.NoError(t, os.CopyFS(filepath.Join(to, "appendonlydir"), os.DirFS(filepath.Join(s.Dir, "appendonlydir"))))
		}
	}
}

var localDirectives = regexp.MustCompile(`(?m)^(dir|aclfile|port) .*\n`)

// copyConfig copies a configuration file without the directives that apply only to this run.
func copyConfig(t *testing.T, s *testserver.Server, name, dir string) {
	writeFile(t, filepath.Join(dir, name), localDirectives.ReplaceAllString(readFile(t, filepath.Join(s.Dir, name)), ""))
}

// recordConfig records the files that ACL SAVE and CONFIG REWRITE write.
func recordConfig(t *testing.T, bin testserver.Binary, dir string) {
	work := t.TempDir()
	writeFile(t, filepath.Join(work, "redis.conf"), "")
	writeFile(t, filepath.Join(work, "users.acl"), "")
	s := startConfigured(t, bin, work)
	do(t, s, "ACL", "SETUSER", "app", "on", ">secret", ">second", "~app:*", "%R~shared:*", "&news.*", "+@all", "-@dangerous", "+config|get", "(%W~log:* +rpush)")
	do(t, s, "ACL", "SETUSER", "disabled", "off", "nopass", "allchannels", "+select|0")
	do(t, s, append([]string{"CONFIG", "SET"}, rewrittenDirectives...)...)
	do(t, s, "ACL", "SAVE")
	do(t, s, "CONFIG", "REWRITE")
	writeFile(t, dir+".txt", settings(t, s))
	copyFile(t, s, "users.acl", dir)
	copyFile(t, s, "users.acl.checksum", dir)
	copyConfig(t, s, "redis.conf", dir)
}

// recordSentinel records the file of a sentinel that has discovered a replica and another sentinel.
func recordSentinel(t *testing.T, bin testserver.Binary, dir string) {
	args := []string{"--repl-diskless-sync-delay", "0"}
	primary := testserver.Start(t, bin, testserver.Options{Args: args})
	replica := testserver.Start(t, bin, testserver.Options{Args: append(args, "--replicaof", "127.0.0.1", strconv.Itoa(primary.Port))})
	poll.Equal(t, "up", func() string { return info(t, replica, "master_link_status") }, "replication")
	var s *testserver.Server
	for range 2 {
		file := filepath.Join(t.TempDir(), "sentinel.conf")
		writeFile(t, file, fmt.Sprintf("sentinel monitor shop 127.0.0.1 %d 2\n", primary.Port)+
			"sentinel current-epoch 7\nsentinel config-epoch shop 5\nsentinel leader-epoch shop 6\n")
		s = startFromFile(t, bin, file, "--sentinel")
	}
	poll.Contains(t, "num-slaves 1\nnum-other-sentinels 1\n", func() string { return sentinelState(t, s) }, "discovery")
	do(t, s, "SENTINEL", "SET", "shop", "down-after-milliseconds", "45000", "failover-timeout", "90000", "parallel-syncs", "3", "auth-pass", "secret")
	do(t, s, "SENTINEL", "CONFIG", "SET", "sentinel-user", "watcher")
	do(t, s, "SENTINEL", "FLUSHCONFIG")
	writeFile(t, dir+".txt", sentinelState(t, s))
	copyConfig(t, s, "sentinel.conf", dir)
}

// recordImportLog records a node that has imported all slots, and crashes before it has saved their keys.
func recordImportLog(t *testing.T, bin testserver.Binary, dir string) {
	source := testserver.StartCluster(t, bin, 1, "--cluster-allow-replica-migration", "no")[0]
	target := testserver.StartNodes(t, bin, 1, importLogArgs...)[0]
	admin(t, bin, "add-node", target.Addr, source.Addr)
	c := dial(t, source)
	c.fill("{b}")
	c.fillFieldTTLs("{a}")
	c.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "16383", "NODE", nodeID(t, target))
	poll.NoError(t, func() error {
		_, err := target.Do("SET", "after", "the import")
		return err
	}, "the slot migration")
	do(t, target, "CLUSTER", "SAVECONFIG")
	writeFile(t, dir+".txt", content(t, target))
	target.Crash()
	copyNodeFiles(t, target, dir)
	require.DirExists(t, filepath.Join(dir, "dump.rdb.import-log"))
}
