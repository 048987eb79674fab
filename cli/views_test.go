package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// member is a node that answers; ranges are the slots that it calls its own.
func member(t *testing.T, id, ranges string) *topology.Node {
	set, err := slots.ParseSet(ranges)
	require.NoError(t, err)
	return &topology.Node{Line: topology.Line{ID: id, Flags: []string{"master"}, Slots: *set}, Addr: id + ":1", Conn: &client.Conn{}}
}

// agree lets every node know the others as they are.
func agree(nodes ...*topology.Node) *topology.View {
	for _, n := range nodes {
		for _, other := range nodes {
			n.Peers = append(n.Peers, other.Line)
		}
	}
	return &topology.View{Nodes: nodes}
}
