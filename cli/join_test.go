package cli

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
)

// TestReplicaBeforeFix: slots of a primary that is gone are not given away while a replica has their keys, whatever is asked for.
func TestReplicaBeforeFix(t *testing.T) {
	gone, other, replica := member(t, "gone", "0-99"), member(t, "other", "100-199"), member(t, "replica", "")
	gone.Conn, gone.Err = nil, net.ErrClosed
	replica.Flags, replica.Primary = []string{"slave"}, "gone"
	other.Info, replica.Info = new(""), new("")
	s := &session{o: options{unreachableToo: true}}
	require.ErrorContains(t, s.mayFix(&topology.View{Nodes: []*topology.Node{gone, other, replica}}), "failover replica:1 --takeover")
	replica.Conn = nil
	require.NoError(t, s.mayFix(&topology.View{Nodes: []*topology.Node{gone, other, replica}}))
}
