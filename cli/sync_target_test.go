package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/datasync"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

func standaloneTarget(t *testing.T, addr string) *syncTarget {
	v := &topology.View{Nodes: []*topology.Node{{Addr: addr}}}
	target := newSyncTarget(newSide(v, client.Credentials{}, true), topology.NewSettingLog(func(string) string { return t.TempDir() }), func(text string) { t.Error(text) })
	t.Cleanup(target.close)
	return target
}

// The lists of keys with shifted TTLs lack the keys that got their TTL from another key.
func TestSyncVerifiesListedTTLs(t *testing.T) {
	t.Parallel()
	node := startSyncSide(t, 0, 0)
	s, target := node.servers[0], standaloneTarget(t, node.addr())
	const at, shifted = "4102444800000", "39286816888832"
	node.on(s, "SET listed 1 PXAT "+shifted)
	require.NoError(t, target.listShifted(t.Context()))
	require.Len(t, target.shifted.lists, 1)
	target.shifted.add(0, []byte("listed"), datasync.KeyTTL)
	node.on(s, "COPY listed copied")
	require.NoError(t, target.release(t.Context(), nil, nil))
	for _, key := range []string{"listed", "copied"} {
		require.Equal(t, at, node.do(s, "PEXPIRETIME", key).Str)
	}
}

func TestSyncNoticesEviction(t *testing.T) {
	t.Parallel()
	node := startSyncSide(t, 0, 0, "--maxmemory-policy", "allkeys-lru")
	target := standaloneTarget(t, node.addr())
	require.NoError(t, target.listShifted(t.Context()))
	node.on(node.servers[0], "CONFIG SET maxmemory 1gb")
	require.ErrorContains(t, target.release(t.Context(), nil, nil), "may have removed keys")
}

// A shard flushes a node that it believes to have only its slots, after another shard has begun to write to it.
func TestSyncFlushWithOutdatedSlots(t *testing.T) {
	t.Parallel()
	node := startSyncSide(t, 0, 0)
	node.on(node.servers[0], "SET k v")
	y := &syncer{target: standaloneTarget(t, node.addr())}
	abandoned := make([]bool, 2)
	for i := range abandoned {
		sh := &syncShard{y: y, slots: *slots.Full()}
		sh.engine = datasync.NewShard(sh, &sh.slots, &y.target.accepts, false)
		y.shards = append(y.shards, sh)
		primaries, err := sh.DialTarget(t.Context(), func(err error) { abandoned[i] = datasync.IsTransient(err) })
		require.NoError(t, err)
		defer primaries[0].Conn.Close()
	}
	require.NoError(t, y.shards[0].Clear(t.Context(), datasync.AllDatabases, slots.Full()))
	require.Equal(t, []bool{false, true}, abandoned)
}
