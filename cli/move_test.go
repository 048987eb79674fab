package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

func TestImportWaitsForStaleKeys(t *testing.T) {
	mock := newMockCluster(t)
	replies := []string{"-" + cluster.ErrSlotDoomed.Error() + "\r\n", "+OK\r\n", "-ERR other\r\n"}
	mock.intercept(func(string) (reply string) {
		reply, replies = replies[0], replies[1:]
		return reply
	})
	c, err := client.Dial(t.Context(), mock.addrs[0], client.Credentials{})
	require.NoError(t, err)
	defer c.Close()
	m := &mover{s: &session{Access: topology.Access{Ctx: t.Context()}}}
	require.NoError(t, m.beginImport(&topology.Node{}, &topology.Node{Conn: c}, []slots.Slot{0}))
	require.ErrorContains(t, m.beginImport(&topology.Node{}, &topology.Node{Conn: c}, []slots.Slot{0}), "ERR other")
}
