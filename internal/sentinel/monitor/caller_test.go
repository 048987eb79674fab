package monitor

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnonymousCallerChangesNoPrimary(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 2, sentinels: 2, quorum: 2})
	p, peer := w.sentinels[0], w.sentinels[1]
	g := p.m.groups[0]
	g.password = "secret"
	outsider, sentinel := Caller{true, hostIP(9)}, Caller{true, hostIP(peer.host)}
	epochAfterVote := func(from Caller, candidate string, epoch uint64) uint64 {
		p.m.Command(from, 2,
			strings.Fields(fmt.Sprint("is-master-down-by-addr 10.0.0.1 ", firstNodePort, " ", epoch, " ", candidate)))
		return p.m.epoch
	}
	require.Zero(t, epochAfterVote(outsider, "unknown", 1))
	require.Zero(t, epochAfterVote(outsider, peer.m.id, maxEpoch))
	require.EqualValues(t, 1, epochAfterVote(outsider, peer.m.id, 1), "a sentinel behind NAT")
	require.Less(t, g.holdUntil, p.m.now, "it must not keep this one from a failover")
	require.EqualValues(t, 2, epochAfterVote(sentinel, "unknown", 2))

	hello := fmt.Sprintf("10.0.0.2,26379,%s,5,g0,10.0.0.2,%d,5", peer.m.id, firstNodePort)
	p.m.HelloFrom(outsider, hello)
	require.Equal(t, "10.0.0.1", g.primary.addr.host)
	p.m.HelloFrom(sentinel, hello)
	require.Equal(t, "10.0.0.2", g.primary.addr.host)
}
