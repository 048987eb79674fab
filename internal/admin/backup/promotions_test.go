package backup

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/region"
	"clusternode/slots"
)

func TestNoBackupFromARegionThatWasGivenUp(t *testing.T) {
	primary := func(name, state string, promotions int64) *topology.Node {
		n := &topology.Node{Conn: new(client.Conn), Region: name}
		n.ID, n.Addr, n.Slots = name, name+":7000", *slots.Full()
		n.Regions = topology.Regions{State: state, Active: "west", Promoted: "west", Promotions: promotions}
		return n
	}
	for _, old := range []*topology.Node{primary("east", region.StateOn, 0), primary("east", region.StatePromoting, 1)} {
		promoted := primary("west", region.StateOn, 1)
		old.Epoch = promoted.Epoch + 1
		v := &topology.View{Nodes: []*topology.Node{promoted, old}}
		require.Equal(t, []*topology.Node{promoted}, currentPrimaries(v))
		require.True(t, superseded(v, promoted).Empty())
		require.NoError(t, checkPromotion(v, *slots.Full()))

		promoted.Slots.Subtract(slotsOf(1)) // their promoted primary is down
		require.ErrorContains(t, checkPromotion(v, *slots.Full()), "only east:7000 answers")
		require.NoError(t, checkPromotion(v, promoted.Slots))
	}
}
