//go:build release

package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestRecord has the last release write its files and the current server load them. With $RECORD, the abbreviated
// commit of that release, its files are kept in testdata/release.
func TestRecord(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	bin, root := lastRelease.binary(t), t.TempDir()
	if os.Getenv("RECORD") == string(lastRelease) {
		root = filepath.Join("../../../testdata/release", string(lastRelease))
		require.NoError(t, os.Mkdir(root, 0o755))
		recordNodesConf(t, bin, root)
		recordBus(t, lastRelease, root)
		recordJournal(t, bin, filepath.Join(root, "nodes-journal"))
		recordJournal(t, bin, filepath.Join(root, "nodes-journal-pinned"))
	}
	recordDataFiles(t, bin, root)
	loadDataFiles(t, current(t), root)
}

func TestReleaseLoadsCurrentFiles(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	recordDataFiles(t, current(t), root)
	// A rollback removes the directives that the release does not know.
	for _, file := range glob(t, root, "init/*/clusternode.conf") {
		writeFile(t, file, strings.Replace(readFile(t, file), "\nmetrics-token-file ", "\n# ", 1))
	}
	loadDataFiles(t, lastRelease.binary(t), root)
}

// recordDataFiles writes one directory of each kind. It uses only the features of the last release.
func recordDataFiles(t *testing.T, bin testserver.Binary, root string) {
	recordRDBs(t, bin, root)
	recordAOF(t, bin, filepath.Join(root, "aof"), "yes")
	recordAOF(t, bin, filepath.Join(root, "aof-no-preamble"), "no")
	recordBackup(t, bin, filepath.Join(root, "backup"))
	recordCluster(t, bin, filepath.Join(root, "cluster-async-rdb"))
	recordCluster(t, bin, filepath.Join(root, "cluster-sync-aof"))
	recordConfig(t, bin, filepath.Join(root, "config"))
	recordSentinel(t, bin, filepath.Join(root, "sentinel"))
	recordPiloted(t, bin, filepath.Join(root, "piloted"))
	recordPiloted(t, bin, filepath.Join(root, "piloted-pinned"))
	recordIndexes(t, bin, filepath.Join(root, "indexes-rdb"))
	recordIndexes(t, bin, filepath.Join(root, "indexes-aof"))
	recordTenants(t, bin, filepath.Join(root, "tenants"))
	recordArchive(t, bin, filepath.Join(root, "archive"))
	recordSegments(t, bin, filepath.Join(root, "segments"))
	recordFlush(t, bin, filepath.Join(root, "flush"))
	recordRetained(t, bin, filepath.Join(root, "retained"))
	recordRegions(t, bin, filepath.Join(root, "regions"))
	recordInit(t, bin, filepath.Join(root, "init"))
	recordImportLog(t, bin, filepath.Join(root, "importlog"))
}

// recordBus copies the release's golden files, which its own tests compared with what it sends and parses.
func recordBus(t *testing.T, r release, root string) {
	for _, pkg := range busPackages {
		text, err := exec.Command("git", "show", string(r)+":"+pkg+"/testdata/cnbus1.hex").Output()
		require.NoError(t, err)
		writeFile(t, filepath.Join(root, "bus-"+pkg+".hex"), string(text))
	}
}

// copyFile copies one of the server's files into dir and returns its content.
func copyFile(t *testing.T, s *testserver.Server, name, dir string) string {
	data, err := os.ReadFile(filepath.Join(s.Dir, name))
	require.NoError(t, err)
	writeFile(t, filepath.Join(dir, name), string(data))
	return string(data)
}

func recordRDBs(t *testing.T, bin testserver.Binary, root string) {
	s := testserver.Start(t, bin, testserver.Options{Args: []string{"--rdb-version", "10", "--enable-debug-command", "yes"}})
	c := dial(t, s)
	save := func(version string) {
		dir := filepath.Join(root, "rdb"+version)
		writeFile(t, dir+".txt", content(t, s))
		c.do("SAVE")
		require.Regexp(t, "^(REDIS00|VALKEY0)"+version, copyFile(t, s, "dump.rdb", dir)[:9])
	}
	c.fill("")
	c.do("SELECT", "15")
	c.do("PFADD", "hll:dense", "a", "b")
	c.do("PFDEBUG", "TODENSE", "hll:dense")
	c.loadLibrary("saved")
	save("10")
	// The eviction policies add an idle time or an access frequency to each key.
	c.do("CONFIG", "SET", "rdb-version", "11", "maxmemory-policy", "allkeys-lru")
	save("11")
	c.do("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu")
	c.fillFieldTTLs("")
	save("12")
	c.do("CONFIG", "SET", "rdb-version", "80")
	save("80")
	c.do("CONFIG", "SET", "rdb-version", "11")
	c.fillExtendedStream("")
	c.fillNewTypes("")
	c.fillSketches("")
	save("14")
}

// recordAOF writes the data set into both the base file and the incremental file.
func recordAOF(t *testing.T, bin testserver.Binary, dir, preamble string) {
	s := testserver.Start(t, bin, testserver.Options{Args: []string{"--appendonly", "yes", "--aof-use-rdb-preamble", preamble, "--aof-timestamp-enabled", "yes"}})
	c := dial(t, s)
	idle := func() bool {
		return info(t, s, "aof_rewrite_scheduled") == "0" && info(t, s, "aof_rewrite_in_progress") == "0"
	}
	c.fill("base:")
	c.fillFieldTTLs("base:")
	c.fillExtendedStream("base:")
	c.loadLibrary("base")
	c.loadLibrary("deleted")
	c.fillNewTypes("base:")
	c.fillSketches("base:")
	poll.Until(t, idle, "the first base file")
	c.do("BGREWRITEAOF")
	poll.Until(t, idle, "the AOF rewrite")
	c.do("DEL", "base:padded")
	c.do("LPOP", "base:list:big")
	c.do("SELECT", "3")
	c.fill("incr:")
	c.fillFieldTTLs("incr:")
	c.fillExtendedStream("incr:")
	c.loadLibrary("incr")
	c.do("FUNCTION", "DELETE", "deleted")
	c.fillNewTypes("incr:")
	c.fillSketches("incr:")
	writeFile(t, dir+".txt", content(t, s))
	require.NoError(t, s.Stop(deadline))
	require.NoError(t, os.CopyFS(filepath.Join(dir, "appendonlydir"), os.DirFS(filepath.Join(s.Dir, "appendonlydir"))))
}

// recordBackup backs up three shards, of which the second is empty.
func recordBackup(t *testing.T, bin testserver.Binary, dir string) {
	args := []string{"--cluster-node-timeout", "15000", "--repl-diskless-sync-delay", "0", "--cluster-databases", "4"}
	nodes := testserver.StartCluster(t, bin, 3, args...)
	for _, s := range nodes {
		dial(t, s).loadLibrary("everywhere")
	}
	c := dial(t, nodes[0])
	c.do("SELECT", "3")
	c.fillExtendedStream("{b}")
	dial(t, nodes[0]).fill("{b}")
	dial(t, nodes[2]).fillFieldTTLs("{a}")
	writeFile(t, dir+".txt", content(t, nodes...))
	admin(t, bin, "backup", nodes[0].Addr, "--to", dir)
}

// recordNodesConf records the source and the target of a slot migration and a replica, each with its CLUSTER NODES.
func recordNodesConf(t *testing.T, bin testserver.Binary, root string) {
	args := []string{"--cluster-node-timeout", "15000", "--repl-diskless-sync-delay", "0", "--cluster-announce-human-nodename", "node_1"}
	nodes := testserver.StartCluster(t, bin, 3, args...)
	replica := testserver.StartNodes(t, bin, 1, append(args, "--cluster-announce-hostname", "localhost", "--cluster-replica-no-failover", "yes")...)[0]
	replicate(t, bin, replica, nodes[2])
	source, target := nodes[0], nodes[1]
	do(t, target, "CLUSTER", "SETSLOT", "7", "IMPORTING", nodeID(t, source))
	do(t, source, "CLUSTER", "SETSLOT", "7", "MIGRATING", nodeID(t, target))
	for name, s := range map[string]*testserver.Server{"migrating": source, "importing": target, "replica": replica} {
		dir := filepath.Join(root, "nodes-"+name)
		poll.Contains(t, "slave", func() string { return do(t, s, "CLUSTER", "NODES").Str }, "the replica's record")
		do(t, s, "CLUSTER", "SAVECONFIG")
		writeFile(t, dir+".txt", do(t, s, "CLUSTER", "NODES").Str)
		copyFile(t, s, "nodes.conf", dir)
	}

	// A node that is killed right after SETSLOT has the change only in nodes.conf.new.
	dir, slot := filepath.Join(root, "nodes-killed"), 7
	poll.Until(t, func() bool {
		slot++
		do(t, source, "CLUSTER", "SETSLOT", strconv.Itoa(slot), "MIGRATING", nodeID(t, target))
		view := do(t, source, "CLUSTER", "NODES").Str
		source.Crash()
		if strings.Contains(copyFile(t, source, "nodes.conf", dir), "["+strconv.Itoa(slot)+"->") {
			require.NoError(t, source.Restart())
			return false
		}
		copyFile(t, source, "nodes.conf.new", dir)
		writeFile(t, dir+".txt", view)
		return true
	}, "a kill before nodes.conf is rewritten")
}
