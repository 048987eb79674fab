package netaddr

import (
	"net"
	"testing"

	"github.com/stretchr/testify/require"
)

var validNodes = map[string]Node{
	"10.0.0.1:7000":             {"10.0.0.1", 7000, 0},
	"node_1:7000@9000":          {"node_1", 7000, 9000},
	"::1:7000":                  {"::1", 7000, 0},
	"[0:0::1]:07000":            {"::1", 7000, 0},
	"FD00::2:7000@17000,a.test": {"fd00::2", 7000, 17000},
	"[fe80::1%eth0]:7000":       {"fe80::1%eth0", 7000, 0},
}

func TestParseNode(t *testing.T) {
	for text, want := range validNodes {
		got, err := ParseNode(text)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, text := range []string{"", "a", ":7000", "[]:1", "::1", "[::1]", "[::1:7000", "a:b:1", "a:0", "a:65536", "a:1@", "a:1@x", ":0@0"} {
		_, err := ParseNode(text)
		require.ErrorContains(t, err, "is not HOST:PORT", text)
	}
}

func FuzzParseNode(f *testing.F) {
	for text := range validNodes {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := ParseNode(text)
		if err != nil {
			return
		}
		host, _, err := net.SplitHostPort(n.HostPort())
		require.NoError(t, err)
		require.Equal(t, n.Host, host)
		again, err := ParseNode(n.HostPort())
		require.NoError(t, err)
		require.Equal(t, Node{Host: n.Host, Port: n.Port}, again)
	})
}
