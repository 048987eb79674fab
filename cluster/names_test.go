package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Containers that restart together keep their names but not their IP addresses.
func TestHostAliasSurvivesRestart(t *testing.T) {
	cfg, peer := lone(func(*Config) {}).cfg, id40("2")
	nodes := id40("1") + " 10.0.0.1:7000@17000 myself,master - 0 0 0 connected\n" +
		peer + " 10.0.0.2:7000@17000 master - 0 0 0 connected\n"
	saved, err := ParseConf([]byte(nodes))
	require.NoError(t, err)
	m := New(cfg, saved, time.Second, 1)
	m.nodes[peer].rec.HostAlias = "node_2"
	for range 2 {
		require.Contains(t, string(m.conf()), peer+" 10.0.0.2:7000@17000", "the first release can read this")
		saved, err = ParseConf(m.conf())
		require.NoError(t, err)
		m = New(cfg, saved, time.Second, 1)
		require.Equal(t, []Peer{{peer, Address{"node_2", 17000}}}, m.Ready().Peers)
	}
	for _, bad := range []string{peer, peer + ":", peer + ":a/b", "x:node_2", peer + ":a,"} {
		_, err = ParseConf([]byte(nodes + "vars currentEpoch 0 node-aliases " + bad + "\n"))
		require.ErrorContains(t, err, "node-aliases", bad)
	}
}
