//go:build helm

package kubernetes

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPodsCache(t *testing.T) {
	r := newRelease(t, "cache-clusternode")
	r.install(t, "shards=1,replicas=2,persistence.enabled=false,config.cluster-accept-data-loss=yes,"+
		"config.cluster-durability=async")
	r.settle(t, 1, 2)

	step(t, "lose two of three voters", func(t *testing.T) {
		primary := r.primary(t)
		r.ask(t, primary, "SET", "key", "value")
		kubectl(t, "delete", "pod", r.pod((primary+1)%3), r.pod((primary+2)%3))
		r.settle(t, 1, 2)
		require.Equal(t, "value", r.ask(t, r.primary(t), "GETDEL", "key"))
	})
	step(t, "lose all pods", func(t *testing.T) {
		r.deletePods(t)
		r.settle(t, 1, 2)
		require.Equal(t, "OK", r.ask(t, r.primary(t), "SET", "key", "value"))
	})
}
