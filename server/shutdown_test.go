package server

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/observe/health"
	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// TestShutdownWaits: the end waits until replicas have everything, with writes held
// back; it can be called off, and begun again.
func TestShutdownWaits(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		n := start("--repl-diskless-sync-delay", "0", "--shutdown-timeout", "1000")
		c, writer := n.dial(), n.dial()
		for _, args := range [][]string{{"SHUTDOWN", "LATER"}, {"SHUTDOWN", "ABORT", "NOW"}, {"SHUTDOWN", "SAVE", "NOSAVE"}} {
			require.Equal(t, "-ERR syntax error", c.do(args...))
		}
		require.Equal(t, "-ERR No shutdown in progress.", c.do("SHUTDOWN", "ABORT"))
		r := n.attach()
		n.online(1)
		require.Equal(t, "+OK", writer.do("SET", "a", "1"))
		for r.next() != "SET a 1" {
		}
		waiting, second := n.dial(), n.dial()
		waiting.send("SHUTDOWN")
		poll.Until(t, func() bool { return n.s.pause.Until.Load() > time.Now().UnixMilli() })
		second.send("SHUTDOWN", "NOSAVE")
		writer.send("SET", "b", "1")
		require.Equal(t, `$"1"`, c.do("GET", "a"))
		require.True(t, waiting.quiet() && second.quiet() && writer.quiet())
		left, err := strconv.Atoi(c.infoField("shutdown_in_milliseconds"))
		require.NoError(t, err)
		require.InDelta(t, 900_000, left, 100_000)
		require.Contains(t, c.findings(), health.ShuttingDown)
		require.Equal(t, "+OK", c.do("SHUTDOWN", "ABORT"))
		require.Equal(t, "-ERR Errors trying to SHUTDOWN. Check logs.", waiting.read())
		require.Equal(t, "-ERR Errors trying to SHUTDOWN. Check logs.", second.read())
		require.NotContains(t, c.do("INFO", "server"), "shutdown_in_milliseconds")
		require.Equal(t, "+OK", writer.read())
		require.Equal(t, "SET b 1", r.next())

		waiting.send("SHUTDOWN")
		for r.command() != "REPLCONF GETACK *" {
		}
		require.True(t, waiting.quiet())
		r.ack()
		require.True(t, waiting.closed())
		<-n.s.Done()
		require.NoError(t, n.s.Err())
	})
}

// TestShutdownTimesOut: who does not acknowledge is waited for no longer than
// shutdown-timeout, and not at all with NOW.
func TestShutdownTimesOut(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, words := range [][]string{{"SHUTDOWN"}, {"SHUTDOWN", "NOW"}, {"SHUTDOWN", "SAVE"}} {
		n := startNode(t, !haveLoops, "--repl-diskless-sync-delay", "0", "--shutdown-timeout", "1")
		n.attach()
		n.online(1)
		c := n.dial()
		require.Equal(t, "+OK", c.do("SET", "a", "1"))
		c.send(words...)
		require.True(t, c.closed())
		<-n.s.Done()
		if len(words) > 1 && words[1] == "SAVE" {
			require.FileExists(t, n.s.cfg.Path("dbfilename"))
		} else {
			require.NoFileExists(t, n.s.cfg.Path("dbfilename"))
		}
	}
}

// TestShutdownEndsSaving: a file that is being written is given up for the last one.
func TestShutdownEndsSaving(t *testing.T) {
	t.Parallel()
	n := startNode(t, !haveLoops)
	c := n.dial()
	require.Equal(t, "+OK", c.do("DEBUG", "POPULATE", "3000", "key", "1000"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "rdb-key-save-delay", "1000"))
	require.Equal(t, "+Background saving started", c.do("BGSAVE"))
	require.Equal(t, "+OK", c.do("SET", "last", "1"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "rdb-key-save-delay", "0"))
	c.send("SHUTDOWN", "SAVE")
	require.True(t, c.closed())
	<-n.s.Done()
	again := startNode(t, !haveLoops, "--dir", n.dir())
	<-again.s.Loaded()
	require.Equal(t, `$"1"`, again.dial().do("GET", "last"))
}

// A client that does not read its reply prolongs the shutdown.
func TestShutdownNosaveLeavesTheFilesAlone(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false, "--shutdown-timeout", "1000")
	c, slowReader := n.dial(), n.dial()
	require.Equal(t, ":20000000", c.do("SETRANGE", "big", "19999999", "x"))
	slowReader.send("GETDEL", "big")
	poll.Equal(t, ":0", func() string { return c.do("EXISTS", "big") })
	leaving := &n.s.life.leaving
	c.send("SHUTDOWN", "NOSAVE")
	poll.Until(t, leaving.exiting)

	require.ErrorIs(t, n.s.snaps.Save(), snapshot.ErrCanceled, "a save that was queued")
	require.Equal(t, errExiting, leaving.abort())
	for _, name := range []string{"save", "bgsave", "bgrewriteaof"} {
		x := core.Ctx{W: new(resp.Writer)}
		n.s.saveHandlers()[name](&x)
		require.Equal(t, errExiting, x.W.LastError)
	}
	slowReader.read()
	<-n.s.Done()
	require.NoFileExists(t, filepath.Join(n.dir(), "dump.rdb"))
}

func TestFrozenFilesSurviveARewrite(t *testing.T) {
	t.Parallel()
	n := startNode(t, false, "--appendonly", "yes")
	c := n.dial()
	c.awaitRewrite()
	require.Equal(t, "+OK", c.do("SET", "key", "1"))
	before := n.appendFiles(t)
	n.s.snaps.FreezeFiles(true)
	require.Contains(t, c.do("BGREWRITEAOF"), "+Background")
	poll.Until(t, func() bool { return n.info("persistence", "aof_rewrite_in_progress") == "0" })
	require.Subset(t, n.appendFiles(t), before)
}

func TestShutdownSafe(t *testing.T) {
	t.Parallel()
	n, _ := startPort(t, !haveLoops, "--cluster-enabled", "yes")
	c := n.dial()
	require.Equal(t, "+OK", c.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
	require.Equal(t, "-ERR Errors trying to SHUTDOWN. Check logs.", c.do("SHUTDOWN", "SAFE", "FAILOVER"))
	poll.Equal(t, "+OK", func() string { return c.do("SET", "k", "v") })
	c.send("SHUTDOWN", "SAFE", "FORCE")
	require.True(t, c.closed())
	<-n.s.Done()
}

// The timeout has passed at once, which must not matter for an AOF that has its base.
func TestShutdownWithoutTimeoutAcceptsACompleteAOF(t *testing.T) {
	t.Parallel()
	n := startNode(t, false, "--appendonly", "yes", "--shutdown-timeout", "0")
	n.dial().awaitRewrite()
	for range 50 {
		require.NoError(t, (&shutdownRun{s: n.s}).settleAOF())
	}
}

// A full resynchronization cancels the save in progress. If that is the final one, the node still has to exit.
func TestShutdownSurvivesACanceledSave(t *testing.T) {
	t.Parallel()
	for _, loads := range []bool{false, true} {
		fs := stallfs.For(".rdb")
		n := startNodeOn(t, fs, !haveLoops)
		c := n.dial()
		require.Equal(t, "+OK", c.do("SET", "key", "1"))
		resume := fs.Syncs.Stall(t)
		c.send("SHUTDOWN", "SAVE")
		poll.Until(t, fs.Syncs.Reached)
		n.s.snaps.CancelSave("a test cancels the save")
		if loads {
			n.s.snaps.StartLoading(false, -1)
		}
		resume()
		require.True(t, c.closed(), "the node keeps running")
		<-n.s.Done()
		_, err := os.Stat(filepath.Join(n.dir(), "dump.rdb"))
		require.Equal(t, loads, err != nil, "only a node that is loading has nothing to save")
	}
}

// A deletion after the replicas have got their last command would be in the AOF alone.
func TestShutdownExpiresNoKeys(t *testing.T) {
	t.Parallel()
	n := startNode(t, false, "--appendonly", "yes")
	c := n.dial()
	c.awaitRewrite()
	c.talk("MULTI;SET k 1 PX 1;CLIENT PAUSE 1000000 WRITE;EXEC", "+OK", "+QUEUED", "+QUEUED", "*[+OK +OK]")
	poll.Equal(t, ":0", func() string { return c.do("EXISTS", "k") })
	// The teardown ends the pause, and then waits for this task.
	var left int
	n.s.tasks.Go(func() {
		<-n.s.life.stopping
		n.s.pause.Close()
		n.s.ks.ExpireNow(time.Now().UnixMilli())
		left = n.s.ks.DBSize(0)
	})
	require.NoError(t, n.s.Shutdown(ShutdownFlags{}))
	n.awaitExit()
	require.Equal(t, 1, left)
}

func TestElectionWaitsForTheOutcomeOfAShutdown(t *testing.T) {
	t.Parallel()
	_, r := startShardPair(t)
	leaving, id := &r.s.life.leaving, r.s.repl.Identity().ID
	setRun := func(run *shutdownRun) {
		leaving.mu.Lock()
		defer leaving.mu.Unlock()
		leaving.run = run
	}
	setRun(new(shutdownRun))
	require.True(t, leaving.finalize())
	require.NoError(t, r.s.bus.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.SetData(r.s.clusterData())
		return m.Failover(now, cluster.FailoverTakeover)
	}))
	for range 3 { // followTopology has finished a round when it takes the second
		r.s.bus.topology <- struct{}{}
	}
	exitsWith := r.s.repl.Identity().ID
	setRun(nil)
	require.Equal(t, id, exitsWith)

	dump := r.s.cfg.Path("dbfilename")
	require.NoError(t, errors.Join(os.RemoveAll(dump), os.Mkdir(dump, 0o700)))
	require.ErrorIs(t, r.s.Shutdown(ShutdownFlags{Save: true, Now: true}), errShutdownFailed)
	r.eventually(t, "+OK", "SET", "a", "1")
	require.NotEqual(t, id, r.s.repl.Identity().ID)
}
