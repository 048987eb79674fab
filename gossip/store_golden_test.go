package gossip

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/vfs"
)

// A node that starts from a released nodes.conf must report the CLUSTER NODES that the release reported. Package
// internal/testing/compat records the files. No bus is started, because it would connect to the recorded ports.
func TestGoldenNodesConf(t *testing.T) {
	files, err := filepath.Glob("../testdata/release/*/nodes-*.txt")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		t.Run(strings.TrimPrefix(file, "../testdata/release/"), func(t *testing.T) {
			want, err := os.ReadFile(file)
			require.NoError(t, err)
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir, os.DirFS(strings.TrimSuffix(file, ".txt"))))
			s, saved, err := openStore(vfs.OS, dir, "nodes.conf")
			require.NoError(t, err)
			defer s.close()

			self := saved.Nodes[slices.IndexFunc(saved.Nodes, func(n cluster.SavedNode) bool { return n.ID == saved.Self })].Record
			require.Equal(t, "node_1", self.HumanName)
			cfg := cluster.Config{NodeTimeout: time.Second, Port: self.Port, BusPort: self.BusPort, AnnounceHostname: self.Hostname, ReplicaNoFailover: self.NoFailover}
			view := cluster.New(cfg, saved, time.Second, 1).Ready().View
			require.ElementsMatch(t, persistentColumns(want), persistentColumns(view.AppendNodes(nil, cluster.Entrance{})))

			conf, err := os.ReadFile(s.path)
			require.NoError(t, err)
			require.Contains(t, string(conf), "shard-id="+view.MyShardID()+" myself")
			require.Contains(t, string(conf), "currentEpoch "+strconv.FormatUint(saved.CurrentEpoch, 10)+" ")
		})
	}
}

// persistentColumns returns the lines of CLUSTER NODES without the ping time, the pong time and the link state.
func persistentColumns(nodes []byte) (lines []string) {
	for line := range strings.Lines(string(nodes)) {
		f := strings.Fields(line)
		lines = append(lines, strings.Join(slices.Concat(f[:4], f[6:7], f[8:]), " "))
	}
	return lines
}
