package local

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProxyOptions(t *testing.T) {
	for line, want := range map[string][3]int64{
		"":                                {0, 1, 0},
		"--proxy":                         {6380, 16, 1},
		"--proxy-port 8000":               {8001, 16, 1},
		"--proxy --cluster-pinned-from 4": {6380, 16, 4},
	} {
		o, err := parseLocal(strings.Fields(line))
		require.NoError(t, err, line)
		cfg, _, err := o.nodeConfig(o.port+1, t.TempDir())
		require.NoError(t, err, line)
		require.Equal(t, want, [3]int64{cfg.Int("proxy-port"), cfg.Int("cluster-databases"), cfg.Int("cluster-pinned-from")}, line)
	}
	for line, message := range map[string]string{
		"--proxy --sentinel":            "remove --sentinel",
		"--proxy-port 0":                "between 1 and 65530",
		"--proxy-port 6995":             "overlap",
		"--proxy-port 17005":            "overlap",
		"--proxy --proxy-tls-port 6390": "cannot set proxy-tls-port",
	} {
		var stderr strings.Builder
		require.Equal(t, 1, Run(strings.Fields(line), io.Discard, &stderr), line)
		require.Contains(t, stderr.String(), message)
	}
}
