//go:build docker

package containers

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// TestArchiveExample: examples/archive recovers from FLUSHALL.
func TestArchiveExample(t *testing.T) {
	testrun.Tier3(t)
	const url = "s3://backups/example"
	compose := func(args ...string) string {
		return composeFile(t, "clusternode-archive-test", "examples/archive/docker-compose.yml", args...)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(compose("logs", "--no-color", "--tail", "40"))
		}
		compose("down", "--volumes", "--timeout", "0")
	})
	buildImage(t)
	compose("up", "--detach")
	node := strings.Fields(compose("ps", "--quiet", "node"))[0]
	docker(t, "cp", node+":/etc/ssl/certs/ca-certificates.crt", filepath.Join(t.TempDir(), "authorities"))
	// A call fails on the nodes that do not own its key, so the output decides.
	cluster := func(args ...string) string {
		out, _ := exec.Command("docker", append([]string{"exec", node, "/clusternode", "cluster"}, args...)...).CombinedOutput()
		return string(out)
	}
	await := func(condition func(*poll.Attempt)) {
		poll.Passes(t, condition)
	}

	await(func(t *poll.Attempt) {
		require.Equal(t, 3, strings.Count(cluster("call", "node:6379", "CLUSTER", "INFO"), "cluster_state:ok"))
		cluster("call", "node:6379", "SET", "greeting", "hello")
		require.Contains(t, cluster("call", "node:6379", "GET", "greeting"), "hello")
	})
	written := time.Now()
	var point time.Time
	await(func(t *poll.Attempt) {
		for _, key := range []string{"a", "b", "c"} { // An idle shard records the time only rarely.
			cluster("call", "node:6379", "INCR", key)
		}
		var listing struct {
			Lineages []struct{ Periods []struct{ To time.Time } }
		}
		text := cluster("archive", url, "list", "--json")
		require.NoError(t, json.Unmarshal([]byte(text), &listing), text)
		require.Len(t, listing.Lineages, 1)
		for _, period := range listing.Lineages[0].Periods {
			point = period.To
		}
		require.True(t, point.After(written.Add(time.Second)), text)
	})
	cluster("call", "node:6379", "FLUSHALL")
	require.NotContains(t, cluster("call", "node:6379", "GET", "greeting"), "hello")
	compose("exec", "-T", "node", "/clusternode", "cluster", "restore", "node:6379", "--from", url, "--at", point.Format(time.RFC3339Nano), "--replace", "--yes")
	require.Contains(t, cluster("call", "node:6379", "GET", "greeting"), "hello")
}
