//go:build release

package compat

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func awaitAOF(t *testing.T, s *testserver.Server) {
	poll.Until(t, func() bool {
		return info(t, s, "aof_enabled") == "1" && info(t, s, "aof_rewrite_scheduled") == "0" && info(t, s, "aof_rewrite_in_progress") == "0"
	}, "the AOF rewrite")
}

// share gives a cluster shared settings, a shared user and a shared library.
func share(t *testing.T, primary *testserver.Server) {
	do(t, primary, "CLUSTER", "CONFIG", "SET", "appendonly", "yes", "slowlog-max-len", "77")
	do(t, primary, "CLUSTER", "CONFIG", "SET", "cluster-shared-users", "yes", "cluster-shared-functions", "yes")
	do(t, primary, "ACL", "SETUSER", "app", "on", ">secret", "~app:*", "+@read")
	dial(t, primary).loadLibrary("static")
}

// copyNodeFiles copies the directory of a stopped node without its log, locks and temporary files.
func copyNodeFiles(t *testing.T, s *testserver.Server, to string) {
	require.NoError(t, fs.WalkDir(os.DirFS(s.Dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if ext := filepath.Ext(name); err == nil && !entry.IsDir() && ext != ".log" && ext != ".lock" && ext != ".tmp" {
			copyFile(t, s, name, to)
		}
		return err
	}))
}

// recordPiloted records the directories of a cluster with the autopilot whose nodes all crash at once. If the cluster has
// pinned databases, it also records a backup.
func recordPiloted(t *testing.T, bin testserver.Binary, dir string) {
	nodes := startPiloted(t, bin, "", freePorts(t, len(pilotedNodes)), pinningArgs(dir)...)
	primary := awaitGoal(t, nodes, 1)[0]
	do(t, primary, "CLUSTER", "AUTOPILOT", "SCALE", "BALANCE", "memory")
	share(t, primary)
	c := dial(t, primary)
	c.fillNewTypes("")
	c.do("SELECT", "3")
	c.fillFieldTTLs("")
	state := sharedState(t, primary) + content(t, primary)
	writeFile(t, dir+".txt", clusterDocument(t, primary)+state)
	if pinningArgs(dir) != nil {
		backup := filepath.Join(filepath.Dir(dir), "sharedbackup-pinned")
		writeFile(t, backup+".txt", state)
		admin(t, bin, "backup", primary.Addr, "--to", backup)
		require.Regexp(t, `"version": ?2`, readFile(t, filepath.Join(backup, "backup.json")))
	}
	for _, s := range nodes {
		awaitAOF(t, s)
		do(t, s, "CLUSTER", "SAVECONFIG")
	}
	for _, s := range nodes {
		require.NoError(t, s.Signal(syscall.SIGSTOP))
	}
	for i, s := range nodes {
		s.Crash()
		to := filepath.Join(dir, pilotedNodes[i])
		copyNodeFiles(t, s, to)
		for _, suffix := range []string{".raft", ".shared", ".settings"} {
			require.FileExists(t, filepath.Join(to, "nodes.conf"+suffix))
		}
	}
}

// recordJournal records a voter that is killed during a series of slot changes, the last of which is only in its journal.
func recordJournal(t *testing.T, bin testserver.Binary, dir string) {
	args := append(pinningArgs(dir), "--cluster-node-timeout", "15000", "--cluster-databases", "4", "--cluster-voters", "3", "--cluster-announce-human-nodename", "node_1")
	s, slot := testserver.StartCluster(t, bin, 3, args...)[0], 0
	poll.Equal(t, "on", func() string { return info(t, s, "cluster_voters_state") }, "fixed voters")
	poll.Until(t, func() bool {
		for range 40 {
			do(t, s, "CLUSTER", "DELSLOTS", strconv.Itoa(slot))
			slot++
		}
		view := do(t, s, "CLUSTER", "NODES").Str
		s.Crash()
		if strings.Contains(readFile(t, filepath.Join(s.Dir, "nodes.conf")), " "+strconv.Itoa(slot)+"-5460") {
			require.NoError(t, s.Restart())
			return false
		}
		copyNodeFiles(t, s, dir)
		writeFile(t, dir+".txt", view)
		return true
	}, "a kill before nodes.conf is rewritten")
	require.FileExists(t, filepath.Join(dir, "nodes.conf.journal"))
}
