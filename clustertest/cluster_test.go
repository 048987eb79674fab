package clustertest_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/clustertest"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// steadyTimeout is for clusters in which no node has to be detected as failed.
const steadyTimeout = 15 * time.Second

// say sends a command to one node; the answer is text, or that of an error.
func say(n *clustertest.Node, args ...string) string {
	v, err := testserver.Do(n.Addr(), args...)
	if err != nil {
		return err.Error()
	}
	return v.Str
}

// TestPartition: a primary that is cut off stops serving, its replica takes over, and all is well when the cut has healed.
func TestPartition(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Primaries: 3, Replicas: 1})
	old := c.Owner("a")
	poll.Equal(t, "OK", func() string { return say(old, "SET", "a", "1") })
	c.Partition(old)
	next := c.AwaitFailover(old)
	require.Contains(t, say(old, "GET", "a"), "CLUSTERDOWN")
	poll.Equal(t, "OK", func() string { return say(next, "SET", "a", "2") })

	old.Kill() // it stays cut off when it comes back
	old.Restart()
	time.Sleep(time.Second)
	require.Contains(t, say(old, "GET", "a"), "CLUSTERDOWN")

	c.Heal()
	c.AwaitWhole()
	require.Equal(t, next, c.Owner("a"))
	poll.Equal(t, "2", func() string { return say(next, "GET", "a") })
}

// TestPauseAndFailover: a stopped primary is replaced, and gets its role back by a failover that somebody asks for.
func TestPauseAndFailover(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Replicas: 1, Directives: []string{"--maxmemory", "50mb"}})
	old := c.Owner("a")
	require.Equal(t, "52428800", lastWord(say(old, "INFO", "memory"), "maxmemory:"))
	old.Pause()
	next := c.AwaitFailover(old)
	require.Equal(t, next, c.Owner("a"))
	old.Resume()
	c.AwaitWhole()
	require.Equal(t, old, c.ReplicaOf(next))
	old.Failover()
	require.Equal(t, old, c.Owner("a"))
}

// lastWord is what follows a name in INFO.
func lastWord(info, name string) string {
	_, after, _ := strings.Cut(info, "\n"+name)
	value, _, _ := strings.Cut(after, "\r")
	return value
}

// TestNobodyIsLeftBehind: a test program that dies takes its nodes along.
func TestNobodyIsLeftBehind(t *testing.T) {
	testrun.Tier2(t)
	const mark = "CLUSTERTEST_DIES"
	if os.Getenv(mark) != "" {
		c := clustertest.Start(t, clustertest.Options{NodeTimeout: steadyTimeout})
		os.Stdout.WriteString("addresses: " + strings.Join(c.Addrs(), " ") + "\n")
		os.Exit(3)
	}
	cmd := exec.Command(os.Args[0], "-test.run", "^TestNobodyIsLeftBehind$")
	cmd.Env = append(os.Environ(), mark+"=1", "TMPDIR="+t.TempDir())
	out, err := cmd.Output()
	require.Error(t, err)
	_, list, found := strings.Cut(string(out), "addresses: ")
	require.True(t, found, "%s", out)
	list, _, _ = strings.Cut(list, "\n")
	for _, addr := range strings.Fields(list) {
		poll.Until(t, func() bool { _, err := testserver.Do(addr, "PING"); return err != nil })
	}
}

func TestPassword(t *testing.T) {
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Replicas: 1, Directives: []string{"--requirepass", "two words"}})
	old := c.Nodes()[0]
	c.MoveSlots(old, c.Nodes()[1], 1)
	c.ReplicaOf(old).Failover()
	c.AwaitWhole()
	require.NotSame(t, old, c.Owner("b"))
}
