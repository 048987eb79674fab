//go:build helm

package kubernetes

import (
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

func TestPodsTenants(t *testing.T) {
	r := newRelease(t, "tenants-clusternode")
	r.install(t, threePods+",proxy.enabled=true,tenants.jobs.maxmemory=10mb")
	r.settle(t, 1, 2)
	secret, pods := r.name+"-tenant-jobs", r.incarnations(t)
	url := func() string { return decode(t, kubectl(t, "get", "secret", secret, "-o", "jsonpath={.data.url}")) }
	do := func(args ...any) any {
		options, err := redis.ParseURL(url())
		require.NoError(t, err)
		options.Addr = r.domain() + ":6380" // the private Kubernetes has no proxy for cluster IPs
		c := redis.NewClient(options)
		defer c.Close()
		reply, err := c.Do(t.Context(), args...).Result()
		require.NoError(t, err)
		return reply
	}
	do("SET", "k", "v")

	first := url()
	r.upgrade(t, "tenants.jobs.maxmemory=20mb")
	require.Equal(t, first, url())
	require.Contains(t, r.ask(t, 0, "INFO", "tenants"), "maxmemory=20971520")

	kubectl(t, "patch", "secret", secret, "-p", `{"stringData": {"password": "a new/password"}}`)
	r.upgrade(t, "tenants.jobs.maxclients=100")
	r.helm(t, "rollback", "1")
	require.Contains(t, url(), ":a%20new%2Fpassword@")

	r.helm(t, "upgrade", r.chart, "--reset-then-reuse-values", "--wait", "--set", "tenants.jobs=null")
	require.Contains(t, r.ask(t, 0, "INFO", "tenants"), ",passwords=0,")
	r.upgrade(t, "tenants.jobs.maxmemory=20mb")
	require.Equal(t, "v", do("GET", "k"))
	require.Equal(t, pods, r.incarnations(t))
}
