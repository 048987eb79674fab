package rejoin

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/datasafety/damage"
)

func TestEmptyNodesConf(t *testing.T) {
	for name, c := range map[string]struct {
		autopilot string
		files     []string
		want      damage.Kind
	}{
		"emptied":      {"yes", []string{"nodes.conf", "nodes.conf.lock"}, damage.Votes},
		"no autopilot": {"no", []string{"nodes.conf", "nodes.conf.lock"}, damage.None},
		"a new node":   {"yes", []string{"nodes.conf"}, damage.None},
		"moved aside":  {"yes", []string{"nodes.conf.lock"}, damage.None},
	} {
		cfg, dir := config.New(), t.TempDir()
		_, err := cfg.Load([]string{"--dir", dir, "--cluster-enabled", "yes", "--cluster-autopilot", c.autopilot,
			"--cluster-seeds", "127.0.0.1:7000"}, nil)
		require.NoError(t, err)
		for _, file := range c.files {
			require.NoError(t, os.WriteFile(filepath.Join(dir, file), nil, 0o600))
		}
		require.Equal(t, c.want, damage.Of(CheckConf(cfg)), name)
	}
}
