//go:build release

package chaos

import (
	"bufio"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testserver"
)

// TestArchiveOfAReleaseContinues upgrades a cluster that archives with the last release, which must still read the
// archive afterwards.
func TestArchiveOfAReleaseContinues(t *testing.T) {
	t.Parallel()
	old := lastRelease(t)
	current, err := testserver.Ours()
	require.NoError(t, err)
	at := store.Location{URL: "file://" + t.TempDir()}
	c := Start(t, Plan{Server: old, Primaries: 2, Replicas: 1, Timeout: 10 * time.Second, Args: []string{
		"--appendonly", "yes", "--archive-url", at.URL, "--archive-base-interval", "5s",
	}})
	r := c.startArchiveTrial(at, 1, c.Owner)
	r.during(2, r.awaitProgress)
	r.during(4, func() {
		c.restartWithTool(current, func(n *Node) {
			require.NoError(t, n.Stop(Patience))
			require.NoError(t, n.RestartAs(current))
		})
	})
	r.finish()
	r.run(old, "archive", at.URL, "verify")
}

// restartWithTool runs `cluster restart`, and calls restart for each node that it names.
func (c *Cluster) restartWithTool(bin testserver.Binary, restart func(*Node)) {
	c.t.Helper()
	tool := exec.Command(bin.Path, "cluster", "restart", c.Nodes[0].Addr, "--yes", "--exec", "echo {port}")
	out, err := tool.StdoutPipe()
	c.must(err)
	tool.Stderr = tool.Stdout
	c.must(tool.Start())
	defer tool.Process.Kill()
	for lines := bufio.NewScanner(out); lines.Scan(); {
		c.tell("%s", lines.Text())
		for _, n := range c.Nodes {
			if lines.Text() == strconv.Itoa(n.Port) {
				restart(n)
			}
		}
	}
	c.must(tool.Wait())
}
