package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestImportModeKeepsExpiredKeys(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--import-mode", "yes", "--enable-debug-command", "yes")
		source, other := n.dial(), n.dial()
		require.Equal(t, "+OK", source.do("CLIENT", "IMPORT-SOURCE", "ON"))
		require.Regexp(t, " flags=U?I ", source.do("CLIENT", "INFO"))
		source.do("SET", "counter", "1", "PXAT", "5")
		source.do("SET", "negative", "1")
		source.do("PEXPIREAT", "negative", "-1")
		source.do("HSETEX", "hash", "PXAT", "0", "FIELDS", "1", "f", "1")

		require.Zero(t, n.s.ks.ExpireNow(1<<45))
		require.Equal(t, ":0", other.do("EXISTS", "counter", "negative"))
		require.Equal(t, ":0", other.do("HEXISTS", "hash", "f"))
		require.Equal(t, "+OK", other.do("DEBUG", "RELOAD"))
		require.Equal(t, ":2", source.do("INCR", "counter"))
		require.Equal(t, ":0", source.do("PTTL", "negative"))
		require.Equal(t, ":2", source.do("HINCRBY", "hash", "f", "1"))
		require.Equal(t, ":3", other.do("DBSIZE"))

		require.Equal(t, "+OK", other.do("CONFIG", "SET", "import-mode", "no"))
		require.Equal(t, ":0", source.do("EXISTS", "counter"))
		poll.Until(t, func() bool { return n.s.ks.DBSize(0) == 0 })
	})
}

func TestImportModeDoesNotEvict(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start("--import-mode", "yes", "--maxmemory-policy", "allkeys-lru")
		c := n.dial()
		c.do("SET", "k", "1")
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "maxmemory", "1"))
		require.Contains(t, c.do("SET", "more", "1"), "-OOM ")
		require.Equal(t, ":1", c.do("EXISTS", "k"))
		c.do("CONFIG", "SET", "import-mode", "no")
		poll.Equal(t, ":0", func() string { return c.do("EXISTS", "k") })
	})
}
