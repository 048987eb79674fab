//go:build helm

package kubernetes

import (
	"regexp"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/s3server"
)

// TestPodsUnfinishedRestore retries failed installations as upgrades, as Flux can, and follows the chart's advice.
func TestPodsUnfinishedRestore(t *testing.T) {
	r := newRelease(t, "retried-clusternode")
	kubectl(t, "create", "secret", "generic", "retried-s3",
		"--from-literal", "AWS_ACCESS_KEY_ID="+s3server.AccessKey, "--from-literal", "AWS_SECRET_ACCESS_KEY="+s3server.SecretKey)
	plain := threePods + ",archive.url=s3://archive/retried,archive.existingSecret=retried-s3,archive.endpoint=" + startStore(t)
	restore := plain + ",restore.url=s3://archive/backup"
	connect := func() *redis.ClusterClient {
		c := redis.NewClusterClient(new(r.clientOptions()))
		t.Cleanup(func() { c.Close() })
		return c
	}
	refusedUpgrade := func(values string) (startOver, accept []string) {
		out := r.refused(t, "upgrade", r.chart, "--set", values)
		require.Contains(t, out, "not recorded as finished")
		commands := regexp.MustCompile(`(?m)^ +(helm|kubectl) .*`).FindAllString(out, -1)
		require.Len(t, commands, 3, out)
		return commands[:2], commands[2:]
	}
	follow := func(commands []string) {
		for _, command := range commands {
			words := strings.Fields(command)
			run(t, words[0], words[1:]...)
		}
	}

	t.Log("The installation fails before any pod exists.")
	require.Contains(t, r.refused(t, "install", r.chart, "--set", restore+",config.maxmemory-policy=wrong"), "pre-install")
	startOver, _ := refusedUpgrade(restore)
	follow(startOver)

	t.Log("An installation without a restore does not inherit the record.")
	r.install(t, plain)
	r.helm(t, "upgrade", r.chart, "--reuse-values", "--dry-run=server")
	r.settle(t, 1, 2)
	require.NoError(t, connect().Set(t.Context(), "greeting", "hello", 0).Err())
	kubectl(t, "exec", r.pod(0), "--", "/clusternode", "cluster", "backup", r.domain()+":6379", "--to", "s3://archive/backup")
	follow(startOver)

	t.Log("The restore succeeds.")
	r.install(t, restore)
	require.Equal(t, "hello", connect().Get(t.Context(), "greeting").Val())
	r.helm(t, "upgrade", r.chart, "--reuse-values", "--dry-run=server")
	follow(startOver)

	t.Log("The restore fails, and the earlier success does not count.")
	require.Contains(t, r.refused(t, "install", r.chart, "--set", restore+"-mistyped"), r.name+"-restore")
	refusedUpgrade(restore)
	_, accept := refusedUpgrade(plain)
	follow(accept)
	r.upgrade(t, restore)
	require.ErrorIs(t, connect().Get(t.Context(), "greeting").Err(), redis.Nil)
}
