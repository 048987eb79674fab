package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// Snapshots distinguish clients that use keys from those that only poll.
func TestClientLoad(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	c, host := n.dial(), snapshotHost{n.s}
	poll.Until(t, func() bool { c.do("PING"); return host.Load().Commands > 0 })
	require.Zero(t, host.Load().KeyUses)
	for _, command := range [][]string{{"GET", "k"}, {"SET", "k", "v"}} {
		poll.Until(t, func() bool { c.do("PING"); return host.Load().KeyUses == 0 })
		poll.Until(t, func() bool { c.do(command...); return host.Load().KeyUses > 0 })
	}
}
