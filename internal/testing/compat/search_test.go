//go:build release

package compat

import (
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func createIndex(name string) []string { return []string{"FT.CREATE", name, "SCHEMA", "t", "TEXT"} }

func TestSearchNeedsTheUpgradeOfEveryNode(t *testing.T) {
	t.Parallel()
	args := []string{"--cluster-voters", "3", "--cluster-secret", strings.Repeat("s", 32), "--appendonly", "yes"}
	released := testserver.StartNodes(t, thirdRelease.binary(t), 2, args...)
	old, outsider := released[0], released[1]
	nodes := append(testserver.StartNodes(t, current(t), 2, args...), old)
	first := nodes[0]
	require.NoError(t, testserver.Form(testserver.Shards(1), old, first, nodes[1]))
	for _, n := range nodes {
		poll.Equal(t, "on", func() string { return info(t, n, "cluster_voters_state") }, "the voters")
	}
	requireError(t, first, "Upgrade, start or remove: "+nodeID(t, old), createIndex("i")...)

	replaceOld := func(with testserver.Binary) {
		require.NoError(t, old.Stop(deadline))
		require.NoError(t, old.RestartAs(with))
		require.NoError(t, testserver.AwaitCluster(nodes, 3))
	}
	awaitReply := func(s *testserver.Server, args ...string) {
		poll.Until(t, func() bool {
			_, err := s.Do(args...)
			return err == nil
		}, strings.Join(args, " "))
	}
	awaitFormat := func(format string) {
		for _, n := range nodes {
			poll.Contains(t, " node-format "+format, func() string { return readFile(t, filepath.Join(n.Dir, "nodes.conf")) }, "format "+format)
		}
	}
	replaceOld(current(t))
	awaitReply(first, "FT._CREATEIFNX", "i", "SCHEMA", "t", "TEXT") // once the voters have a leader again
	awaitReply(old, "HSET", "k", "t", "v")
	awaitFormat("4")
	awaitReply(old, "FT.INFO", "i")
	do(t, old, "BGREWRITEAOF")
	awaitAOF(t, old)
	out, _ := exec.Command(current(t).Path, "cluster", "add-node", outsider.Addr, first.Addr).CombinedOutput()
	require.Contains(t, string(out), "the cluster has search")
	require.NoError(t, testserver.Meet(outsider, first))
	poll.Contains(t, "this cluster has search indexes", func() string { return first.Log() }, "the refusal")
	outsider.Kill()

	// The rollback of docs/operate/upgrading.md.
	do(t, first, "FT.DROPINDEX", "i")
	awaitFormat("2")
	replaceOld(thirdRelease.binary(t))
	awaitReply(old, "HGET", "k", "t")
	require.Equal(t, "v", do(t, old, "HGET", "k", "t").Str)
}

func TestNewSearchFeaturesNeedTheUpgradeOfEveryNode(t *testing.T) {
	t.Parallel()
	args := []string{"--cluster-voters", "3", "--cluster-secret", strings.Repeat("s", 32)}
	released := testserver.StartNodes(t, fourthRelease.binary(t), 2, args...)
	old, outsider := released[0], released[1]
	nodes := append(testserver.StartNodes(t, current(t), 2, args...), old)
	first := nodes[0]
	require.NoError(t, testserver.Form(testserver.Shards(2), old, first, nodes[1]))
	awaitReply := func(s *testserver.Server, args ...string) {
		poll.Until(t, func() bool {
			_, err := s.Do(args...)
			return err == nil
		}, strings.Join(args, " "))
	}
	awaitReply(first, "FT._CREATEIFNX", "i", "LANGUAGE_FIELD", "l", "SCHEMA", "t", "TEXT")
	awaitReply(old, "HSET", "b", "l", "chinese", "t", "北京 tales")
	awaitReply(first, "HSET", "a", "l", "chinese", "t", "北京 tales")
	for _, n := range nodes {
		awaitReply(n, "FT.INFO", "i")
		require.Equal(t, "2", do(t, n, "FT.SEARCH", "i", "北京 tale").Elems[0].Str)
	}
	features := []string{"FT._ALTERIFNX i SCHEMA ADD s GEOSHAPE", "FT.DICTADD d word"}
	for _, command := range features {
		requireError(t, first, "Upgrade, start or remove: "+nodeID(t, old), strings.Fields(command)...)
	}

	require.NoError(t, old.Stop(deadline))
	require.NoError(t, old.RestartAs(current(t)))
	for _, command := range features {
		awaitReply(first, strings.Fields(command)...)
	}
	require.NoError(t, testserver.Meet(outsider, first))
	poll.Contains(t, "this cluster uses search features of version 0.5.0", func() string { return first.Log() }, "the refusal")
}

func TestOlderReleaseIgnoresStandaloneIndexes(t *testing.T) {
	t.Parallel()
	primary := testserver.Start(t, current(t), testserver.Options{Args: []string{"--appendonly", "yes", "--repl-diskless-sync-delay", "0"}})
	c := dial(t, primary)
	c.do(createIndex("in the snapshot")...)
	replica := testserver.Start(t, thirdRelease.binary(t), testserver.Options{Args: []string{"--replicaof", "127.0.0.1", strconv.Itoa(primary.Port)}})
	c.do("WAIT", "1", "0")
	c.do(createIndex("in the stream")...)
	c.do("MULTI")
	c.do(createIndex("in a transaction")...)
	c.do("SET", "k", "v")
	c.do("EXEC")
	c.do("WAIT", "1", "0")
	require.Equal(t, "v", do(t, replica, "GET", "k").Str)
	require.NotContains(t, replica.Log(), "CRITICAL")

	require.NoError(t, primary.Stop(deadline))
	require.NoError(t, primary.RestartAs(thirdRelease.binary(t)))
	require.Equal(t, "v", do(t, primary, "GET", "k").Str)
}
