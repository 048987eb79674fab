//go:build helm

package kubernetes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/kubehook"
	"clusternode/internal/testing/poll"
)

func TestPodsLoseAllVolumes(t *testing.T) {
	r := newRelease(t, "loss-clusternode")
	r.install(t, threePods)
	r.settle(t, 1, 2)
	r.upgrade(t, "config.maxmemory=200mb")
	require.Contains(t, kubectl(t, "get", "configmap", r.name, "-o", "jsonpath={.data}"), kubehook.FormedKey)

	step(t, "wait for the operator", func(t *testing.T) {
		for i := range 3 {
			kubectl(t, "delete", "--wait=false", "pvc/data-"+r.pod(i))
		}
		r.deletePods(t)
		ctx := t.Context()
		poll.Every(time.Second, patience).Passes(t, func(t *poll.Attempt) {
			for i := range 3 {
				c := r.connect(i)
				defer c.Close()
				status := c.Do(ctx, "CLUSTER", "AUTOPILOT").String()
				require.Contains(t, status, "no node has cluster-autopilot yes")
			}
		})
	})
	step(t, "start empty", func(t *testing.T) {
		kubectl(t, "exec", r.pod(0), "--", "/clusternode", "cluster", "call", "--one-node", "6379",
			"CONFIG", "SET", "cluster-autopilot", "once")
		r.settle(t, 1, 2)
		require.Equal(t, "OK", r.ask(t, r.primary(t), "SET", "key", "value"))
	})
}
