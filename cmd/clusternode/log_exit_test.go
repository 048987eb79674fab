package main_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestCrashReportInLogFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for change, logged := range map[string]bool{
		"crash-log-enabled yes":       true,
		"crash-log-enabled no":        false,
		"hide-user-data-from-log yes": false,
	} {
		log := filepath.Join(t.TempDir(), "log")
		port := freePort(t)
		p := launch(t, nil, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--logfile", log, "--enable-debug-command", "yes")
		poll.Until(t, func() bool { return !refused(port) })
		c := dial(t, port)
		require.Equal(t, "+OK", c.do(strings.Fields("CONFIG SET "+change)...))
		require.NoError(t, os.Rename(log, log+".1"))
		require.Equal(t, "+OK", c.do("DEBUG", "LOG", "the log was rotated"))
		p.signal(syscall.SIGABRT)
		require.NotZero(t, p.wait())
		require.Contains(t, p.output(), "SIGABRT", change)
		require.Equal(t, logged, strings.Contains(readFile(t, log), "\ngoroutine "), change)
		require.NotContains(t, readFile(t, log+".1"), "SIGABRT", change)
	}
}

func TestShutdownNamesLaggingReplicas(t *testing.T) {
	t.Parallel()
	p, port := serve(t, "--save", "", "--repl-diskless-sync-delay", "1000")
	c, replica := dial(t, port), dial(t, port)
	require.Equal(t, "+OK", replica.do("REPLCONF", "listening-port", "7001", "capa", "eof"))
	_, err := replica.nc.Write([]byte("PSYNC ? -1\r\n"))
	require.NoError(t, err)
	poll.Contains(t, "state=wait_bgsave", func() string { return c.do("INFO", "replication") })
	_, err = c.nc.Write([]byte("SHUTDOWN NOW\r\n"))
	require.NoError(t, err)
	require.Zero(t, p.wait())
	require.Regexp(t, `Lagging replica 127\.0\.0\.1:7001 reported offset \d+ behind master, lag=0, state=wait_bgsave\.`, p.output())
	require.Contains(t, p.output(), "0 of 1 replicas are in sync when shutting down.")
}
