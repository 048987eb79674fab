//go:build release

package chaos

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/storage/archive/store"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestArchiveDuringUpgrade turns the archive on when only the primary has been upgraded from 0.3.0. Its marks in the
// replication stream must not disturb any reader, and the archive must continue through the rest of the upgrade.
func TestArchiveDuringUpgrade(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	old := testserver.Binary{Name: "9836570", Path: filepath.Join(os.Getenv("RELEASES"), "9836570", "clusternode")}
	current, err := testserver.Ours()
	require.NoError(t, err)
	redis, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	c := Start(t, Plan{Server: old, Primaries: 1, Replicas: 2, Timeout: 10 * time.Second, Synchronous: true, Voters: 3, Args: []string{
		"--appendonly", "yes", "--enable-protected-configs", "yes", "--cluster-secret", strings.Repeat("0123456789abcdef", 2),
	}})
	upgrade := func(n *Node) {
		c.tell("%s is upgraded", n)
		require.NoError(t, n.Stop(Patience))
		require.NoError(t, n.RestartAs(current))
	}
	primary, oldReplica := c.Nodes[1], c.Nodes[2]
	upgrade(primary)
	c.AwaitWhole()
	primary.TakeOver("")
	c.AwaitWhole()
	at := store.Location{URL: "file://" + t.TempDir()}
	primary.Do("CLUSTER", "CONFIG", "SET", "archive-url", at.URL)
	oldReplica.awaitInfo("health", `cannot apply the setting "archive-url"`)

	host, port := primary.endpoint()
	foreign := &Node{Name: "redis", c: c, Server: testserver.Start(t, redis, testserver.Options{
		Args: []string{"--replicaof", host, port, "--propagation-error-behavior", "panic"},
	})}
	readers := []*Node{oldReplica, foreign}
	var tools []*exec.Cmd
	for _, bin := range []testserver.Binary{old, current} {
		target := Start(t, Plan{Server: current, Primaries: 1, Timeout: Patience}).Nodes[0]
		tool := exec.CommandContext(t.Context(), bin.Path, "cluster", "sync", target.Addr, "--from", primary.Addr, "--yes")
		tool.Env = append(os.Environ(), "TMPDIR="+t.TempDir())
		require.NoError(t, tool.Start())
		readers, tools = append(readers, target), append(tools, tool)
	}
	primary.Do("SET", "connected", "yes")
	awaitSameData(primary, readers...)
	resyncs := func() string {
		stats := primary.Do("INFO", "stats").Str
		return infoField(stats, "sync_full") + " " + infoField(stats, "sync_partial_ok")
	}
	before := resyncs()
	first := c.startArchiveTrial(at, 1, c.Owner)
	first.awaitArchived()
	first.stop()
	awaitSameData(primary, readers...)
	require.Equal(t, before, resyncs())
	for _, tool := range tools {
		require.NoError(t, tool.Process.Kill())
		require.ErrorContains(t, tool.Wait(), "killed")
	}
	foreign.Kill()

	for _, writer := range []*Node{primary, oldReplica} {
		writer.awaitInfo("persistence", "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0")
		for _, bin := range []testserver.Binary{old, redis} {
			dir := t.TempDir()
			require.NoError(t, os.CopyFS(dir+"/appendonlydir", os.DirFS(writer.Dir+"/appendonlydir")))
			loader := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: []string{"--appendonly", "yes"}})
			awaitSameData(primary, &Node{Name: bin.Name + " with the AOF of " + writer.Name, c: c, Server: loader})
			loader.Kill()
		}
	}

	primary.Do("FLUSHALL")
	r := c.startArchiveTrial(at, 1, c.Owner)
	r.during(1, r.awaitProgress)
	r.during(3, func() { c.restartWithTool(current, upgrade) })
	r.finish()
}

// TestArchiveOfAReleaseContinues upgrades a cluster that archives with 0.4.0. That release must still read the archive afterwards.
func TestArchiveOfAReleaseContinues(t *testing.T) {
	t.Parallel()
	old := testserver.Binary{Name: "1b10aad", Path: filepath.Join(os.Getenv("RELEASES"), "1b10aad", "clusternode")}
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

func (n *Node) awaitInfo(section, text string) {
	n.c.t.Helper()
	n.c.until(text, func() string {
		if info := n.Do("INFO", section).Str; !strings.Contains(info, text) {
			return fmt.Sprintf("%s reports %q", n, info)
		}
		return ""
	})
}

// awaitSameData compares strings and lists. The primary must get no writes.
func awaitSameData(primary *Node, readers ...*Node) {
	c := primary.c
	c.t.Helper()
	for _, n := range readers {
		conn, err := n.Dial()
		c.must(err)
		_, err = conn.Do("READONLY") // a standalone server replies with an error
		c.must(err)
		for _, key := range primary.Do("KEYS", "*").Elems {
			command := []string{"GET", key.Str}
			if primary.Do("TYPE", key.Str).Str == "list" {
				command = []string{"LRANGE", key.Str, "0", "-1"}
			}
			c.until("copy of "+key.Str+" on "+n.Name, func() string {
				if got, err := conn.Do(command...); err != nil || got.String() != primary.Do(command...).String() {
					return fmt.Sprint(got, err)
				}
				return ""
			})
		}
		conn.Close()
	}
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
