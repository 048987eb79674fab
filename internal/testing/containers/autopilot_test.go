//go:build docker

package containers

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

const autopilotProject = "clusternode-autopilot-test"

// TestAutopilotExample: examples/autopilot forms a cluster, with a proxy. With SOAK, it also grows and shrinks as docs/start/docker.md shows.
func TestAutopilotExample(t *testing.T) {
	testrun.Tier3(t)
	root, err := testserver.ModuleRoot()
	require.NoError(t, err)
	proxyFile := filepath.Join(root, "examples/autopilot/proxy.yml")
	compose := func(args ...string) string {
		return composeFile(t, autopilotProject, "examples/autopilot/docker-compose.yml", append([]string{"--file", proxyFile}, args...)...)
	}
	cluster := func(args ...string) string {
		return compose(append([]string{"exec", "-T", "node", "/clusternode", "cluster"}, args...)...)
	}
	self, err := os.Executable()
	require.NoError(t, err)
	began := time.Now()
	serves := func(round, shards string) {
		docker(t, "run", "--rm", "--network", autopilotProject+"_default", "--volume", self+":/visitor:ro", "--user", "0", "--no-healthcheck",
			"--env", passwordVariable, "--env", "VISIT=node:6379", "--env", "VISIT_PROXY=node:6380", "--env", "ROUND="+round,
			"--entrypoint", "/visitor", "clusternode", "-test.run", "^Test(Proxy)?Visitor$", "-test.v")
		require.Contains(t, cluster("call", "node:6379", "CLUSTER", "INFO"), "cluster_size:"+shards)
		t.Logf("%s after %s", round, time.Since(began))
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(compose("logs", "--no-color", "--tail", "40"))
		}
		compose("down", "--volumes", "--timeout", "0")
	})
	t.Setenv(passwordVariable, "password")
	t.Setenv(secretVariable, "secret")
	buildImage(t)
	compose("up", "--detach")
	serves("formed", "3")
	if os.Getenv("SOAK") == "" {
		return
	}

	first := compose("ps", "--quiet")
	compose("up", "--detach", "--scale", "node=8")
	cluster("scale", "node:6379", "--shards", "4", "--yes")
	serves("grown", "4")

	shrink := []string{"scale", "node:6379", "--shards", "3", "--yes"}
	for id := range strings.FieldsSeq(compose("ps", "--quiet")) {
		if !strings.Contains(first, id) {
			shrink = append(shrink, docker(t, "inspect", "--format", "--remove={{.Config.Hostname}}:6379", id))
		}
	}
	cluster(shrink...)
	compose("up", "--detach", "--scale", "node=6")
	require.ElementsMatch(t, strings.Fields(first), strings.Fields(compose("ps", "--quiet")))
	// cluster call asks every known node, and each of the six forgets the two stopped ones only after the node timeout.
	poll.Equal(t, 6*2, func() int { return strings.Count(compose("logs", "--no-color"), "removed from the cluster") })
	serves("shrunk", "3")
}
