package gossip

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestLinksHaveBothDirections(t *testing.T) {
	testrun.Tier2(t)
	nodes := startCluster(t, 3)
	for _, n := range nodes {
		links := n.Links()
		poll.Until(t, func() bool { links = n.Links(); return len(links) == 4 }, "links to both peers")
		want, got := map[string][]bool{}, map[string][]bool{}
		for _, peer := range nodes {
			if peer != n {
				want[peer.id()] = []bool{true, false}
			}
		}
		for _, l := range links {
			got[l.Node] = append(got[l.Node], l.Outbound)
		}
		require.Equal(t, want, got)
	}
}

func TestOverflowRenewsTheToLink(t *testing.T) {
	testrun.Tier2(t)
	nodes := startCluster(t, 2)
	a, id := nodes[0], nodes[1].id()
	poll.Until(t, func() bool {
		a.d.mesh.wantBulk(id)
		if l := a.d.mesh.bulkNow(id); l != nil {
			l.close(errLinkOverflow)
		}
		links := a.Links()
		return len(links) == 2 && links[0].CreateTime > links[1].CreateTime
	}, "a to link that is newer than the from link")
}
