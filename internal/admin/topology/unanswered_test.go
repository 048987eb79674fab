package topology

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

func TestRefreshOfFullNode(t *testing.T) {
	ours, theirs := net.Pipe()
	defer ours.Close()
	go func() { _, _ = io.Copy(io.Discard, theirs) }()
	replies := strings.NewReader("-ERR max number of clients + cluster connections reached\r\n")
	n := &Node{Conn: &client.Conn{Socket: ours, In: bufio.NewReader(replies)}}
	require.ErrorContains(t, n.Refresh(), "max number of clients")
}

func TestSilentVoterIsNotReportedAsReachable(t *testing.T) {
	told := Voters{State: "on", IDs: []string{"a", "b", "c"}, Reachable: 3, Quorum: 2}
	v := &View{Nodes: []*Node{
		{Line: Line{ID: "a"}, Conn: &client.Conn{}, Voters: told},
		{Line: Line{ID: "b"}, Err: &client.ReplyError{Text: "NOAUTH"}},
		{Line: Line{ID: "c"}, Err: io.EOF},
		{Line: Line{ID: "d"}, Err: io.EOF},
	}}
	require.Contains(t, v.DescribeVoters(), "2 of 3 are reachable")
	require.Equal(t, 3, v.Voters().Reachable)
}
