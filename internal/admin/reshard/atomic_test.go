package reshard

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/fakeconn"
	"clusternode/resp"
)

func TestStatusOfAnExport(t *testing.T) {
	var list resp.Writer
	list.Array(4)
	for _, e := range [][3]string{
		{"b", "8-9", "success"}, {"c", "20-20", "snapshotting"}, {"b", "0-1 5-7", "failed"}, {"b", "5-5", "success"},
	} {
		list.Strings([]string{"operation", "EXPORT", "target_node", e[0], "slot_ranges", e[1], "state", e[2]})
	}
	// A primary that has given away all its slots may become a replica of their new owner at once.
	next := "-LOADING Redis is loading the dataset in memory\r\n"
	n := &topology.Node{Conn: fakeconn.New(t, func(string) (reply string) {
		reply, next = next, string(list.Buf)
		return reply
	})}
	for _, want := range []exportStatus{{}, {state: "failed", othersRun: true}} {
		status, err := export{n, "b", 5}.status()
		require.NoError(t, err)
		require.Equal(t, want, status)
	}
	_, err := export{n, "c", 5}.status()
	require.ErrorIs(t, err, errNotListed)
}
