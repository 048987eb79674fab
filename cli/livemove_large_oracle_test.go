//go:build oracle

package cli

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/compare"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestMoveLargeValues moves from Redis to our node and on to Valkey, with large values in the snapshot and in the stream.
func TestMoveLargeValues(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	var servers []*testserver.Server
	for _, name := range []string{"redis88", "ours", "valkey91"} {
		servers = append(servers, testserver.Start(t, serverBinary(t, name), testserver.Options{Args: []string{"--repl-diskless-sync-delay", "0", "--rdbcompression", "no"}}))
	}
	first, last := newRoutedClient(t, servers[0]), newRoutedClient(t, servers[2])
	write := func(c *routedClient, args ...string) {
		v, err := c.do("", args...)
		require.NoError(t, err)
		require.False(t, v.IsError(), v.Str)
	}
	large := make([]byte, 20<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large) // never fails
	write(first, "SET", "string", string(large), "EX", "3600")
	first.must(t, "hash", "HSET $k"+numbered(200_000, " f%d v")+"; HEXPIRE $k 3600 FIELDS 1 f7")
	for i, source := range servers[:2] {
		p := startSyncProcess(t, servers[i+1].Addr, source.Addr)
		p.await(t, "synced", movePatience)
		if i == 0 {
			write(first, "RPUSH", "list", "a", string(large[1:]))
			first.must(t, "set", "SADD $k"+numbered(200_000, " m%d"))
		}
		p.cutOver(t)
	}
	result, _ := compareJSON(t, exitOK, servers[0].Addr, servers[2].Addr)
	require.Equal(t, 4, result.TargetKeys)

	write(last, "SETRANGE", "string", strconv.Itoa(len(large)-1), string([]byte{^large[len(large)-1]}))
	_, kinds := compareJSON(t, exitProblems, servers[1].Addr, servers[2].Addr)
	require.Equal(t, map[string]compare.DifferenceKind{"0 string": compare.DiffersValue}, kinds)
}
