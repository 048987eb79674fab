package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestReleasedFilesLoad(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	releases, err := filepath.Glob("../../../testdata/release/*")
	require.NoError(t, err)
	require.NotEmpty(t, releases)
	for _, dir := range releases {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			t.Parallel()
			loadDataFiles(t, current(t), dir)
		})
	}
}

// loaders has a function for each kind of recorded directory. The kind is the letters at the start of the directory's name.
var loaders = map[string]func(t *testing.T, bin testserver.Binary, dir, want string){
	"rdb": loadRDB, "aof": loadAOF, "backup": loadBackup, "cluster": loadCluster, "config": loadConfig, "sentinel": loadSentinel,
	"piloted": loadPiloted, "sharedbackup": loadSharedBackup,
	"indexes": loadIndexes, "tenants": loadTenants, "tenantbackup": loadTenantBackup, "archive": loadArchive,
	"segments": loadSegments, "flush": loadFlush, "retained": loadRetained, "init": loadInit,
	"regions": loadRegions, "regionarchive": loadRegionArchive, "importlog": loadImportLog, "json": loadJSON,
}

var leadingLetters = regexp.MustCompile(`^[a-z]+`)

// loadDataFiles loads a copy of each data directory NAME under root and compares the result with NAME.txt.
func loadDataFiles(t *testing.T, bin testserver.Binary, root string) {
	lists, err := filepath.Glob(filepath.Join(root, "*.txt"))
	require.NoError(t, err)
	require.NotEmpty(t, lists)
	for _, list := range lists {
		name := strings.TrimSuffix(filepath.Base(list), ".txt")
		kind := leadingLetters.FindString(name)
		if kind == "nodes" { // package gossip loads these
			continue
		}
		t.Run(name, func(t *testing.T) {
			require.Contains(t, loaders, kind)
			want := readFile(t, list)
			require.NotEmpty(t, want)
			dir := filepath.Join(t.TempDir(), name)
			require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(root, name))))
			loaders[kind](t, bin, dir, want)
		})
	}
}

func readFile(t *testing.T, path string) string {
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(data)
}

// glob returns the paths in dir that match a pattern. There must be at least one.
func glob(t *testing.T, dir, pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(dir, pattern))
	require.NoError(t, err)
	require.NotEmpty(t, paths, "%s has no %s", dir, pattern)
	return paths
}

func writeFile(t *testing.T, path, text string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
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
	args := []string{"--cluster-node-timeout", "15000"}
	if strings.Contains(want, "\ndb3 ") {
		args = append(args, "--cluster-databases", "4")
	}
	nodes := testserver.StartCluster(t, bin, 2, args...)
	admin(t, bin, "restore", nodes[0].Addr, "--from", dir, "--yes")
	require.Equal(t, want, content(t, nodes...))
}

// importLogArgs give a node save rules and no AOF, so that it writes an import log.
var importLogArgs = []string{"--cluster-enabled", "yes", "--save", "3600 1", "--appendonly", "no"}

// loadImportLog starts the target of a slot migration, which has the imported keys only in its import log.
func loadImportLog(t *testing.T, bin testserver.Binary, dir, want string) {
	s := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: importLogArgs})
	poll.Contains(t, "cluster_state:ok", func() string { return do(t, s, "CLUSTER", "INFO").Str }, "the cluster")
	require.Equal(t, want, content(t, s))
}

// loadJSON replays an AOF with the JSON writes of package jsoncases. Release 0.3.0 wrote it, whose clients got other
// results for some of them. want has a key and its document on each line.
func loadJSON(t *testing.T, bin testserver.Binary, dir, want string) {
	c := dial(t, testserver.Start(t, bin, testserver.Options{Dir: dir, Args: []string{"--appendonly", "yes"}}))
	for line := range strings.Lines(want) {
		key, document, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		require.Equal(t, document, c.do("JSON.GET", key).Str, key)
	}
}
