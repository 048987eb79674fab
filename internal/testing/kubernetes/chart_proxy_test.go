//go:build helm

package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChartProxy(t *testing.T) {
	settings := func(m manifests) []int64 {
		cfg := m.load(t, "")
		return []int64{cfg.Int("proxy-port"), cfg.Int("proxy-tls-port"), cfg.Int("cluster-databases"), cfg.Int("cluster-pinned-from")}
	}
	require.Equal(t, []int64{0, 0, 1, 0}, settings(render(t)))
	require.Equal(t, []int64{0, 0, 1, 0}, settings(render(t, "--set", "proxy=null")), "--reuse-values of an older chart")

	m := render(t, "--set", "proxy.enabled=true")
	require.Equal(t, []int64{6380, 0, 16, 1}, settings(m))
	require.Equal(t, "ClusterIP", at(m["Service-proxy"], "spec", "type"))
	require.Equal(t, at(m["Service"], "spec", "selector"), at(m["Service-proxy"], "spec", "selector"))
	require.Equal(t, map[string]any{"name": "redis", "port": 6379, "targetPort": "proxy"}, at(m["Service-proxy"], "spec", "ports", 0))
	require.Contains(t, at(m.pod("StatefulSet"), "spec", "containers", 0, "ports"), map[string]any{"name": "proxy", "containerPort": 6380})

	m = render(t, "--values", "testdata/values.yaml", "--set",
		"proxy.enabled=true,proxy.serviceType=LoadBalancer,proxy.annotations.note=text,config.cluster-databases=8,config.cluster-pinned-from=0")
	require.Equal(t, []int64{0, 6380, 8, 0}, settings(m))
	require.Equal(t, "LoadBalancer", at(m["Service-proxy"], "spec", "type"))
	require.Equal(t, "text", at(m["Service-proxy"], "metadata", "annotations", "note"))
}

// lookup finds nothing without Kubernetes, so a copy of the chart takes the installed configuration from a file.
func TestChartKeepsPinning(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(chart)))
	const check = `{{ include "clusternode.checkPinning" (list (.Files.Get "installed") (include "clusternode.config" .)) }}`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "templates", "check.yaml"), []byte(check), 0o644))
	const pinned = "dir /data\ncluster-databases 16\ncluster-pinned-from 1\n"
	for _, c := range []struct{ installed, values, refusal string }{
		{"dir /data\n", "proxy.enabled=true", ""},
		{"cluster-databases 4\n", "proxy.enabled=true", "4 existing databases cannot be pinned"},
		{"cluster-databases 4\n", "proxy.enabled=true,config.cluster-pinned-from=4", ""},
		{pinned, "proxy.enabled=true", ""},
		{pinned, "proxy.enabled=false", "Set config.cluster-pinned-from=1 and config.cluster-databases=16"},
		{pinned, "proxy.enabled=true,config.cluster-pinned-from=2", "pinning cannot change"},
		{pinned, "config.cluster-pinned-from=1,config.cluster-databases=16", ""},
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, "installed"), []byte(c.installed), 0o644))
		out, err := exec.Command("helm", "template", "db", dir, "--set", c.values).CombinedOutput()
		require.Equal(t, c.refusal != "", err != nil, "%v\n%s", c, out)
		require.Contains(t, string(out), c.refusal)
	}
}
