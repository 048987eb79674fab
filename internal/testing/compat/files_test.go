package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestReleasedFilesLoad(t *testing.T) {
	releases, err := filepath.Glob("../../../testdata/release/*")
	require.NoError(t, err)
	require.NotEmpty(t, releases)
	for _, dir := range releases {
		t.Run(filepath.Base(dir), func(t *testing.T) { loadDataFiles(t, current(t), dir) })
	}
}

// loadDataFiles loads a copy of each data directory NAME under root and compares the result with NAME.txt.
func loadDataFiles(t *testing.T, bin testserver.Binary, root string) {
	run := func(name string, load func(t *testing.T, bin testserver.Binary, dir, want string)) {
		t.Run(name, func(t *testing.T) {
			want, err := os.ReadFile(filepath.Join(root, name+".txt"))
			require.NoError(t, err)
			require.NotEmpty(t, want)
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(root, name))))
			load(t, bin, dir, string(want))
		})
	}
	run("rdb10", loadRDB)
	run("rdb11", loadRDB)
	run("rdb12", loadRDB)
	run("aof", loadAOF)
	run("aof-no-preamble", loadAOF)
	run("backup", loadBackup)
}

func loadRDB(t *testing.T, bin testserver.Binary, dir, want string) {
	out, err := exec.Command(bin.Path, "check-rdb", filepath.Join(dir, "dump.rdb")).CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Equal(t, want, content(t, testserver.Start(t, bin, testserver.Options{Dir: dir})))
}

// loadAOF also appends to the files and loads them again, as an upgraded node does.
func loadAOF(t *testing.T, bin testserver.Binary, dir, want string) {
	out, err := exec.Command(bin.Path, "check-aof", filepath.Join(dir, "appendonlydir", "appendonly.aof.manifest")).CombinedOutput()
	require.NoError(t, err, "%s", out)
	s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: []string{"--appendonly", "yes", "--appendfsync", "always", "--aof-load-truncated", "no"}})
	require.Equal(t, want, content(t, s))

	dial(t, s).do("SET", "appended", "yes")
	s.Crash()
	require.NoError(t, s.Restart())
	require.Equal(t, "yes", dial(t, s).do("GETDEL", "appended").Str)
	require.Equal(t, want, content(t, s))
}

func loadBackup(t *testing.T, bin testserver.Binary, dir, want string) {
	nodes := testserver.StartCluster(t, bin, 2, "--cluster-node-timeout", "15000")
	admin(t, bin, "restore", nodes[0].Addr, "--from", dir, "--yes")
	require.Equal(t, want, content(t, nodes...))
}
