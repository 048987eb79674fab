package server

import (
	"crypto/sha256"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/gossip"
)

func TestBusAsksWhatClusterMeetAsks(t *testing.T) {
	n := startNode(t, false, "--masterauth", "replication")
	c, host := n.dial(), memberHost{n.s}
	require.True(t, host.AnybodyMayMeet())
	c.setUser("admin", "on >admin +@all")
	c.setUser("app", "on >app +@all -@admin")
	c.setUser("former", "off >former +@all")
	require.Equal(t, "+OK", c.do("AUTH", "admin", "admin"))
	for _, rules := range []string{"on nopass -@admin", "off nopass +@all", "on resetpass >default +@all"} {
		c.setUser("default", rules)
		require.False(t, host.AnybodyMayMeet(), rules)
	}
	want := []gossip.PasswordHash{sha256.Sum256([]byte("default")), sha256.Sum256([]byte("admin"))}
	require.Equal(t, want, host.OperatorPasswords())
}
