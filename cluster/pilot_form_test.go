package cluster

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJoinAdviceNamesTheSeeds(t *testing.T) {
	var s seedState
	require.Empty(t, s.joinAdvice())
	s.known = true
	require.Contains(t, s.joinAdvice(), "This node has no seeds")
	s.unresolved = "gone.test"
	for port := range uint16(8) {
		s.addresses = append(s.addresses, netip.AddrPortFrom(netip.MustParseAddr("10.0.0.1"), port+1))
	}
	require.Regexp(t, `seeds are gone.test 10.0.0.1:1 .* 10.0.0.1:5 and 3 more\. .*configuration file, and restart it$`, s.joinAdvice())
}
