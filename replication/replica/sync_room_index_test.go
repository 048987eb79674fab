package replica

import (
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/memory"
	"clusternode/rdb"
)

func TestSynchronousReplicaRefusesIndexesThatCannotFit(t *testing.T) {
	const oldIndex = 32 << 20
	n := syncedMember(t)
	n.lacksMemory.Store(true)
	blocks, account := memory.NewArena(n.ks.Pool()), n.ks.NewIndexAccount(0)
	defer blocks.Close()
	_, err := blocks.Alloc(oldIndex)
	require.NoError(t, err)
	account.Set(blocks.Used(), 0)
	withIndex := func(size int) []byte {
		return dumpWith(t, []rdb.Aux{{Name: "clusternode-index-mem", Value: fmt.Sprint(size)}}, "b", "c")
	}

	nc, _ := n.accept()
	io.WriteString(nc, fullResync(otherID, 500, withIndex(oldIndex*3/2)))
	nc.Close()
	nc, _ = n.accept()
	defer nc.Close()
	require.Equal(t, position{1, primaryID, 100}, n.position())
	n.requireDump(dump(t, "a"))
	health := n.link.Health()
	require.True(t, health.NoMemory)
	require.Contains(t, health.Failure, "48 MiB for search indexes")

	io.WriteString(nc, fullResync(otherID, 500, withIndex(oldIndex)))
	n.await(position{2, otherID, 500})
}
