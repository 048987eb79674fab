package datasync

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

func startServer(t *testing.T, args ...string) *testserver.Server {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	return testserver.Start(t, bin, testserver.Options{Args: args})
}

func do(t *testing.T, s *testserver.Server, command string) testserver.Value {
	t.Helper()
	v, err := s.Do(strings.Fields(command)...)
	require.NoError(t, err)
	require.False(t, v.IsError(), v.Str)
	return v
}

func standaloneTarget(t *testing.T, addr string) *syncTarget {
	v := &topology.View{Nodes: []*topology.Node{{Addr: addr}}}
	target := newSyncTarget(newSide(v, client.Credentials{}, true), topology.NewSettingLog(func(string) string { return t.TempDir() }), func(text string) { t.Error(text) })
	t.Cleanup(target.close)
	return target
}

// The lists of keys with shifted TTLs lack the keys that got their TTL from another key.
func TestSyncVerifiesListedTTLs(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := startServer(t)
	target := standaloneTarget(t, s.Addr)
	const at, shifted = "4102444800000", "39286816888832"
	do(t, s, "SET listed 1 PXAT "+shifted)
	require.NoError(t, target.listShifted(t.Context()))
	require.Len(t, target.shifted.lists, 1)
	target.shifted.add(0, []byte("listed"), KeyTTL)
	do(t, s, "COPY listed copied")
	require.NoError(t, target.release(t.Context(), nil))
	for _, key := range []string{"listed", "copied"} {
		require.Equal(t, at, do(t, s, "PEXPIRETIME "+key).Str)
	}
}

func TestSyncNoticesEviction(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := startServer(t, "--maxmemory-policy", "allkeys-lru")
	target := standaloneTarget(t, s.Addr)
	require.NoError(t, target.listShifted(t.Context()))
	do(t, s, "CONFIG SET maxmemory 1gb")
	require.ErrorContains(t, target.release(t.Context(), nil), "may have removed keys")
}

// A shard flushes a node that it believes to have only its slots, after another shard has begun to write to it.
func TestSyncFlushWithOutdatedSlots(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := startServer(t)
	do(t, s, "SET k v")
	y := &Syncer{target: standaloneTarget(t, s.Addr)}
	abandoned := make([]bool, 2)
	for i := range abandoned {
		sh := &syncShard{y: y, slots: *slots.Full()}
		sh.engine = NewShard(sh, &sh.slots, new(Source), &y.target.accepts, false)
		y.shards = append(y.shards, sh)
		primaries, err := sh.DialTarget(t.Context(), func(err error) { abandoned[i] = IsTransient(err) })
		require.NoError(t, err)
		defer primaries[0].Conn.Close()
	}
	require.NoError(t, y.shards[0].Clear(t.Context(), AllDatabases, slots.Full()))
	require.Equal(t, []bool{false, true}, abandoned)
}
