package fix

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// The slots of an unreachable primary are not reassigned while a replica has their keys, even with the option.
func TestReplicaBeforeFix(t *testing.T) {
	gone, other, replica := member(t, "gone", "0-99"), member(t, "other", "100-199"), member(t, "replica", "")
	gone.Conn, gone.Err = nil, net.ErrClosed
	replica.Flags, replica.Primary = []string{"slave"}, "gone"
	other.Info, replica.Info = new(""), new("")
	v := &topology.View{Nodes: []*topology.Node{gone, other, replica}}
	require.ErrorContains(t, checkUnreachablePrimaries(v, true), "failover replica:1 --takeover")
	replica.Conn = nil
	require.NoError(t, checkUnreachablePrimaries(v, true))
}

// member returns a reachable primary that claims the slots in ranges.
func member(t *testing.T, id, ranges string) *topology.Node {
	set, err := slots.ParseSet(ranges)
	require.NoError(t, err)
	line := topology.Line{ID: id, Flags: []string{"master"}, Slots: *set}
	return &topology.Node{Line: line, Addr: id + ":1", Conn: &client.Conn{}}
}
