package main_test

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// logs waits for complete log lines, each given as level mark and message. A % stands for a name or a number.
// The messages in this file are those that Redis 7.2.11 logs in the same situations.
func (p *process) logs(lines ...string) {
	p.t.Helper()
	for _, line := range lines {
		pattern := regexp.MustCompile(`(?m)` + logDate + " " + strings.ReplaceAll(regexp.QuoteMeta(line), "%", `\S+`) + "$")
		poll.Until(p.t, func() bool { return pattern.MatchString(p.output()) }, line)
	}
}

func TestPersistenceLogMessages(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	port, dir := freePort(t), t.TempDir()
	args := []string{
		writeFile(t, "redis.conf", "bind 127.0.0.1\nappendonly yes\nenable-debug-command yes\nsave 900 1\n"),
		"--port", strconv.Itoa(port), "--dir", dir, "--pidfile", filepath.Join(dir, "pid"),
	}
	p := launch(t, nil, args...)
	p.logs("* Creating AOF base file appendonly.aof.1.base.rdb on server start",
		"* Creating AOF incr file appendonly.aof.1.incr.aof on server start", "* Ready to accept connections tcp")
	c := dial(t, port)
	c.do("CONFIG", "REWRITE")
	c.do("BGSAVE")
	p.logs("* CONFIG REWRITE executed with success.", "* Background saving started by pid %", "* DB saved on disk",
		"* Background saving terminated with success")
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
	p.logs("* User requested shutdown...", "* Calling fsync() on the AOF file.", "* Saving the final RDB snapshot before exiting.",
		"* Removing the pid file.")
	require.True(t, strings.HasSuffix(p.output(), "# Redis is now ready to exit, bye bye...\n"))

	p = launch(t, nil, args...)
	p.logs("* Reading RDB base file on AOF loading...", "* RDB is base AOF", "* Done loading RDB, keys loaded: 0, keys expired: 0.",
		"* DB loaded from base file %: % seconds", "* DB loaded from append only file: % seconds",
		"* Opening AOF incr file % on server start", "* Ready to accept connections tcp")
	c = dial(t, port)
	c.do("DEBUG", "RELOAD")
	c.do("DEBUG", "LOADAOF")
	c.do("BGREWRITEAOF")
	p.logs("* DB reloaded by DEBUG RELOAD", "* Append Only File loaded by DEBUG LOADAOF", "* Background append only file rewriting started by pid %",
		"* Background AOF rewrite terminated with success", "* Background AOF rewrite finished successfully")
}

func TestReplicationAndFailoverLogMessages(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	args := []string{"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"}
	primary, first := serve(t, args...)
	replica, second := serve(t, args...)
	a, b := dial(t, first), dial(t, second)
	require.NoError(t, testserver.Form(testserver.Shards(1), testserver.OnPort(first), testserver.OnPort(second)))
	require.NoError(t, testserver.StartReplication(testserver.OnPort(second), testserver.OnPort(first)))
	primary.logs("* Cluster state changed: ok", "* Replica % asks for synchronization", "* Starting BGSAVE for SYNC with target: replicas sockets",
		"* Background RDB transfer started by pid %", "* Background RDB transfer terminated with success",
		"* Streamed RDB transfer with replica % succeeded (socket). Waiting for REPLCONF ACK from replica to enable streaming",
		"* Synchronization with replica % succeeded")
	replica.logs("* Connecting to MASTER %", "* MASTER <-> REPLICA sync started", "* Full resync from master: %",
		"* MASTER <-> REPLICA sync: receiving streamed RDB from master with EOF to disk", "* MASTER <-> REPLICA sync: Finished with success")

	poll.Equal(t, "+OK", func() string { return b.do("CLUSTER", "FAILOVER") }, "the failover is accepted")
	replica.logs("* Manual failover user request accepted.", "* Failover election won: I'm the new master.",
		"* Setting secondary replication ID to %, valid up to offset: %. New replication ID is %")
	primary.logs("* Manual failover requested by replica % ().", "* Configuration change detected. Reconfiguring myself as a replica of % ()")

	poll.Equal(t, "+OK", func() string { return a.do("CLUSTER", "RESET", "HARD") }, "the reset is accepted")
	primary.logs("* configEpoch set to 0 via CLUSTER RESET HARD", "* Node hard reset, now I'm %", "# Cluster state changed: fail")
}
