package reshard

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/fakeconn"
	"clusternode/slots"
)

func TestImportWaitsForStaleKeys(t *testing.T) {
	replies := []string{"-" + cluster.ErrSlotDoomed.Error() + "\r\n", "+OK\r\n", "-ERR other\r\n"}
	c := fakeconn.New(t, func(string) (reply string) {
		reply, replies = replies[0], replies[1:]
		return reply
	})
	m := &Mover{Access: &topology.Access{Ctx: t.Context()}}
	require.NoError(t, m.setImporting(&topology.Node{}, &topology.Node{Conn: c}, []slots.Slot{0}))
	require.ErrorContains(t, m.setImporting(&topology.Node{}, &topology.Node{Conn: c}, []slots.Slot{0}), "ERR other")
}
