package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
)

// Backup scripts start a rewrite and wait until aof_rewrite_in_progress is 0.
func TestStartedRewriteIsInProgressAtOnce(t *testing.T) {
	t.Parallel()
	const started = "+Background append only file rewriting started"
	for _, tc := range []struct {
		appendOnly, reply string
		command           []string
	}{
		{"no", started, []string{"BGREWRITEAOF"}},
		{"yes", started, []string{"BGREWRITEAOF"}},
		{"no", "+OK", []string{"CONFIG", "SET", "appendonly", "yes"}},
	} {
		fs := stallfs.New()
		n := startNodeOn(t, fs, !haveLoops, "--appendonly", tc.appendOnly)
		<-n.s.Loaded()
		poll.Until(t, n.s.snaps.Idle)
		c := n.dial()
		resume := fs.Bases.Stall(t)
		c.raw(encode(tc.command...) + encode("INFO", "persistence") + encode("BGREWRITEAOF"))
		require.Equal(t, tc.reply, c.read())
		require.Contains(t, c.read(), `aof_rewrite_in_progress:1\r\naof_rewrite_scheduled:0`, tc)
		require.Equal(t, "-ERR Background append only file rewriting already in progress", c.read())
		resume()
		c.awaitRewrite()
		require.Equal(t, "1", c.infoField("aof_rewrites"))
	}
}

func TestRewriteInTransactionIsScheduled(t *testing.T) {
	c := startNode(t, !haveLoops).dial()
	c.do("MULTI")
	c.do("BGREWRITEAOF")
	c.do("INFO", "persistence")
	reply := c.do("EXEC")
	require.Contains(t, reply, "rewriting scheduled")
	require.Contains(t, reply, `aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:1`)
}
