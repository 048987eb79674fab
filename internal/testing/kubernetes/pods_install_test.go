//go:build helm

package kubernetes

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPodsReinstall(t *testing.T) {
	// OpenShift assigns such IDs.
	const values = "podSecurityContext.runAsUser=1000680000,podSecurityContext.runAsGroup=0,podSecurityContext.fsGroup=1000680000," + threePods
	r := newRelease(t, "kept-clusternode")
	r.install(t, values)
	r.settle(t, 1, 2)
	w := startWriters(t, r.clientOptions())
	w.check(t)

	step(t, "use the temporary directory", func(t *testing.T) {
		kubectl(t, "exec", r.pod(0), "--", "/clusternode", "cluster", "backup", "6379", "--to", "/tmp/backup")
	})
	step(t, "with more shards", func(t *testing.T) {
		r.uninstall(t)
		r.install(t, values+",shards=2,replicas=1")
		r.settle(t, 2, 1)
		w.check(t)
	})
	step(t, "with fewer pods", func(t *testing.T) {
		r.uninstall(t)
		require.Contains(t, r.refused(t, "install", r.chart, "--set", values), "at least 4 pods")
		r.install(t, values+",replicas=3")
		r.settle(t, 1, 3)
		w.check(t)
	})
}
