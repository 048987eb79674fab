//go:build integration

package piloted

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestProbesWithoutTheAutopilot(t *testing.T) {
	t.Parallel()
	down := launch(t, 0, "--cluster-enabled", "yes")
	require.Equal(t, "503 cluster_state:fail", down.probe("/healthz"))
	require.Equal(t, "200 ok", down.probe("/livez"))
	require.Equal(t, "200 ok", down.probe("/readyz"))
	require.Equal(t, "off", down.status("state"))
	require.Contains(t, down.reply("CLUSTER AUTOPILOT PAUSE"), "not running")

	primary := launch(t, 0)
	replica := launch(t, 0, "--replicaof", "127.0.0.1", strconv.Itoa(primary.Port))
	poll.Contains(t, "200 ok", func() string { return replica.probe("/readyz") })
	require.Equal(t, "200 ok", primary.probe("/readyz"))
	primary.Crash()
	poll.Contains(t, "503 replica_not_synchronized", func() string { return replica.probe("/readyz") })
	require.Equal(t, "200 ok", replica.probe("/livez"))
}

func TestOpenBusAndDefaultName(t *testing.T) {
	t.Parallel()
	n := launch(t, 0, strings.Fields("--cluster-enabled yes --cluster-autopilot yes --cluster-shards 1")...)
	hostname, err := os.Hostname()
	require.NoError(t, err)
	waitsFor := func() string { return n.status("waits-for") }
	poll.Contains(t, "2 nodes to form", waitsFor)
	n.do("CLUSTER SAVECONFIG")
	conf, err := os.ReadFile(filepath.Join(n.Dir, "nodes.conf"))
	require.NoError(t, err)
	require.Contains(t, string(conf), "nodename="+hostname+"-"+strconv.Itoa(n.Port))

	c, err := n.Dial()
	require.NoError(t, err)
	defer c.Close()
	ask := func(command string) string {
		v, err := c.Do(strings.Fields(command)...)
		require.NoError(t, err)
		return v.Str
	}
	require.Equal(t, "OK", ask("CONFIG SET requirepass password"))
	require.Equal(t, "OK", ask("AUTH password"))
	poll.Contains(t, "cluster_autopilot_waits_for:cluster-secret or tls-cluster", func() string { return ask("INFO cluster") })
	require.Equal(t, "OK", ask("CONFIG SET cluster-secret a-secret-of-some-length"))
	poll.Contains(t, "cluster_autopilot_waits_for:2 nodes to form", func() string { return ask("INFO cluster") })
}
