package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFilesOfNewerServers(t *testing.T) {
	for _, tc := range []struct{ line, name, value, warning, err string }{
		{line: "primaryauth secret", name: "masterauth", value: "secret"},
		{line: "commandlog-execution-slower-than 5", name: "slowlog-log-slower-than", value: "5"},
		{line: "array-slice-size 4096", name: "array-slice-size", value: "4096"},
		{line: "array-sparse-kmax 5", name: "array-sparse-kmax", value: "5", warning: "kmin must be less than"},
		{line: "log-format legacy", name: "log-format", value: "text"},
		{line: "notify-keyspace-events Kga", name: "notify-keyspace-events", value: "gaK"},
		{line: "log-format logfmt", name: "log-format", value: "logfmt"},
		{line: "hide-user-data-from-log yes", name: "hide-user-data-from-log", value: "yes"},
		{line: "repl-diskless-load flushdb", name: "repl-diskless-load", value: "disabled", warning: "instead of 'flushdb'"},
		{line: "cluster-slot-stats-enabled cpu net", name: "cluster-slot-stats-enabled", value: "yes", warning: "instead of 'cpu net'"},
		{line: "shutdown-on-sigterm failover save safe", name: "shutdown-on-sigterm", value: "save safe failover"},
		{line: "maxmemory-policy volatile-lrm", name: "maxmemory-policy", value: "volatile-lru", warning: "instead of 'volatile-lrm'"},
		{line: "notify-keyspace-events Eoc", name: "notify-keyspace-events", value: "ocE"},
		{line: "search-workers 4", name: "port", value: "6379", warning: "modules are not supported"},
		{line: "notify-keyspace-events KSh", err: "the keyspace event class 'S'"},
		{line: "cluster-slot-stats-enabled cpux", err: "argument must be 'yes' or 'no'"},
		{line: "enable-debug-assert yes", name: "enable-debug-assert", value: "yes", warning: "has no effect"},
		{line: "debug-context test", name: "debug-context", value: "test", warning: "has no effect"},
		{line: "repl-rdb-channel no", name: "repl-rdb-channel", value: "no", warning: "has no effect"},
		{line: "shutdown-on-sigterm", err: "argument(s) must be one of the following: default, save"},
		{line: "unixsocketgroup wheel", err: "the group of the Unix socket"},
		{line: "cluster-announce-client-ipv4 ::1", err: "Invalid IPv4 address"},
		{line: "cluster-announce-client-ipv6 fe80::1%eth0", err: "Invalid IPv6 address"},
		{line: "primaryauth secret extra", err: "primaryauth (redacted)"},
	} {
		c := New()
		warnings, err := c.Load([]string{"-"}, strings.NewReader(tc.line))
		if tc.err != "" {
			require.ErrorContains(t, err, tc.err, tc.line)
			continue
		}
		require.NoError(t, err, tc.line)
		require.Equal(t, tc.value, c.Get(tc.name)[0].Value, tc.line)
		require.Equal(t, tc.warning == "", len(warnings) == 0, "%s: %q", tc.line, warnings)
		require.Contains(t, strings.Join(warnings, "\n"), tc.warning, tc.line)
	}
}

func TestSparseLimitsOfArrays(t *testing.T) {
	c := New()
	set := func(pairs ...Pair) error { return c.Set(pairs, true) }
	require.ErrorContains(t, set(Pair{sparseMin, "10"}), "array-sparse-kmin must be less than array-sparse-kmax")
	require.ErrorContains(t, set(Pair{sparseMax, "5"}), "array-sparse-kmax must be greater than array-sparse-kmin when non-zero")
	require.NoError(t, set(Pair{sparseMax, "3"}, Pair{sparseMin, "2"}))
	require.NoError(t, set(Pair{sparseMax, "0"}))
	require.NoError(t, set(Pair{sparseMin, "200"}))
}
