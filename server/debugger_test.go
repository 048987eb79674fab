package server

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestDebugPauseCron(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c := n.dial()
		require.Equal(t, "+OK", c.do("DEBUG", "PAUSE-CRON", "1"))
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "save", "1 1", "timeout", "1"))
		c.do("SET", "a", "1", "PX", "1")
		c.do("SET", "b", "1", "PX", "1")
		time.Sleep(3 * idleTick)
		require.Equal(t, ":0", c.do("EXISTS", "a"))
		require.Equal(t, ":1", c.do("DBSIZE"), "only the key that was accessed has expired")
		require.Equal(t, "0", c.infoField("rdb_saves"))
		require.Equal(t, "+OK", c.do("DEBUG", "PAUSE-CRON", "0"))
		require.True(t, c.closed())
		poll.Until(t, func() bool { return n.s.ks.DBSize(0) == 0 && n.s.snaps.Stats().Saves > 0 })
	})
}

func TestDebugReplicate(t *testing.T) {
	n := startNode(t, !haveLoops)
	c, sent := n.dial(), n.listenToStream()
	c.do("SET", "a", "1")
	require.Equal(t, "+OK", c.do("DEBUG", "REPLICATE", "DEL", "a"))
	require.Equal(t, "+OK", c.do("DEBUG", "REPLICATE", "no-such-command"))
	require.Equal(t, []string{"SELECT 0", "SET a 1", "DEL a", "no-such-command"}, sent())
	require.Equal(t, ":1", c.do("DBSIZE"))
	c.do("CONFIG", "SET", "appendonly", "yes")
	require.Contains(t, c.do("DEBUG", "REPLICATE", "x"), "-ERR DEBUG REPLICATE requires appendonly no")
}

func TestDebugChangeReplID(t *testing.T) {
	c := startNode(t, !haveLoops).dial()
	before := c.infoField("master_replid")
	require.Equal(t, "+OK", c.do("DEBUG", "CHANGE-REPL-ID"))
	require.NotEqual(t, before, c.infoField("master_replid"))
}

func TestDebugError(t *testing.T) {
	require.Equal(t, "-MY own  error", startNode(t, !haveLoops).dial().do("DEBUG", "ERROR", "MY own\r\nerror"))
}

func TestDebugSkipChecksumCoversFiles(t *testing.T) {
	n := startNode(t, !haveLoops)
	c, file := n.dial(), dumpOf(t, "a", "1")
	file[len(file)-1] ^= 1
	require.NoError(t, os.WriteFile(n.s.cfg.Path("dbfilename"), file, 0o644))
	require.Contains(t, c.do("DEBUG", "RELOAD", "NOSAVE"), "-ERR")
	c.do("DEBUG", "SET-SKIP-CHECKSUM-VALIDATION", "1")
	require.Equal(t, "+OK", c.do("DEBUG", "RELOAD", "NOSAVE"))
	require.Equal(t, `$"1"`, c.do("GET", "a"))
}
