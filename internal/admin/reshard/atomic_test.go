package reshard

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/fakeconn"
)

// A primary that has given away all its slots may become a replica of their new owner at once.
func TestLastExportOfALoadingNode(t *testing.T) {
	next := "-LOADING Redis is loading the dataset in memory\r\n"
	n := &topology.Node{Conn: fakeconn.New(t, func(string) (reply string) {
		reply, next = next, "*1\r\n*4\r\n$9\r\noperation\r\n$6\r\nEXPORT\r\n$5\r\nstate\r\n$7\r\nsuccess\r\n"
		return reply
	})}
	state, _, err := lastExport(n)
	require.NoError(t, err)
	require.Empty(t, state)
	state, _, err = lastExport(n)
	require.NoError(t, err)
	require.Equal(t, "success", state)
}
