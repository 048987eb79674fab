package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

func TestTargetAcceptsRedisAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"7000": "127.0.0.1:7000", "::1:7000": "[::1]:7000", "[::1]:7000": "[::1]:7000", "127.0.0.1:7000@17000": "127.0.0.1:7000",
	} {
		got, err := parseTarget(text)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}

// CLUSTER MEET accepts only IP addresses, but cluster-announce-ip may be a hostname.
func TestMeetCommandUsesAnIPAddress(t *testing.T) {
	n := &node{
		line: line{Host: "node-1", Port: 7000}, addr: "node-1:7000", peers: make([]line, 3),
		conn: &client.Conn{Socket: wired{local: "10.0.0.1", remote: "10.0.0.2"}},
	}
	require.Equal(t, []string{"CLUSTER", "MEET", "10.0.0.2", "7000"}, n.meetCommand(&node{}))
}
