package main_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// Keys tagged {06S} are in slot 0 of the first node; {c} is on the second.
func TestReshardIntoFullCache(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	_, port := local(t, 3, "--dir", t.TempDir())
	from, to := fmt.Sprint("127.0.0.1:", port), fmt.Sprint("127.0.0.1:", port+1)
	source, target := dial(t, port), dial(t, port+1)
	value := strings.Repeat("v", 10000)
	for i := range 400 {
		require.Equal(t, "+OK", source.do("SET", fmt.Sprint("{06S}", i), value))
		require.Equal(t, "+OK", target.do("SET", fmt.Sprint("{c}", i), value))
	}
	used := regexp.MustCompile(`used_memory:(\d+)`).FindStringSubmatch(target.do("INFO", "memory"))[1]
	require.Equal(t, "+OK", target.do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", used))

	reshard := []string{"cluster", "reshard", from, "--from", from, "--to", to, "--slots", "1", "--yes"}
	status, out := run(t, reshard...)
	require.NotZero(t, status, out)
	require.Contains(t, out, "--key-by-key")
	require.Equal(t, ":400", source.do("DBSIZE"))
	require.Equal(t, 1, strings.Count(source.do("CLUSTER", "GETSLOTMIGRATIONS"), "EXPORT"), "no retries")

	status, out = run(t, append(reshard, "--key-by-key")...)
	require.Zero(t, status, out)
	require.Equal(t, ":0", source.do("DBSIZE"))
	require.NotEqual(t, ":0", target.do("CLUSTER", "COUNTKEYSINSLOT", "0"))
}
