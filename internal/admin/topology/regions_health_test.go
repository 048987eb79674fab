package topology

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/region"
)

// regionalView has the primary p and its replica r in the active region east, and its standby s in west. All answer INFO,
// but not CLUSTER REGION. extra is the rest of the standby's INFO health.
func regionalView(t *testing.T, extra string) (v *View, p, r, s *Node) {
	p, r, s = member(t, "p", "0-16383"), member(t, "r", ""), member(t, "s", "")
	for n, own := range map[*Node]string{p: "east", r: "east", s: "west|cluster_region_lag_ms:80"} {
		info := "# Cluster|cluster_region_state:on|cluster_region_active:east|cluster_region_nodes:p east,r east,s west|cluster_region:" + own +
			"|# Health|health_status:ok|"
		if n != p {
			n.Flags, n.Primary = []string{"slave"}, "p"
		}
		if n == s {
			info += extra
		}
		n.Info = new(strings.ReplaceAll(info, "|", "\r\n"))
		n.ReadInfo(*n.Info)
		n.Linked = true
	}
	v = agree(p, r, s)
	v.MarkRegions()
	return v, p, r, s
}

func TestStandbyWaitAdvisesDetach(t *testing.T) {
	v, _, _, _ := regionalView(t, "")
	for _, reason := range []string{
		"a synchronized standby of p in region 'west'",
		"the standby of the target in region 'west', which has not received the keys in time",
	} {
		waitsFor, advice := v.StandbyWait(errors.New("ERR " + region.WaitPrefix + reason + ". Try again"))
		require.Equal(t, reason, waitsFor)
		require.Contains(t, advice, v.Command("region", "detach", "west"))
	}
	_, advice := v.StandbyWait(region.ErrKeysKept)
	require.Contains(t, advice, "detach NAME")
}

func TestAbsentStandbyIsOnlyAWarning(t *testing.T) {
	diagnose := func(v *View, want ...health.Kind) {
		t.Helper()
		problems, warnings := v.Diagnose(false, &SlotDoubts{})
		require.Empty(t, problems)
		require.Equal(t, want, kindsOf(warnings))
	}
	v, _, _, _ := regionalView(t, "")
	diagnose(v)
	require.Contains(t, v.RegionOverview().Text[1], "west is a standby: 1 of 1 nodes are reachable, and its lag is 0.08 seconds")

	// The link between the regions is cut, and the tool reaches both.
	v, p, r, s := regionalView(t, "problem_cluster_down:a|problem_replica_link_down:b|")
	p.Peers[2].Flags, r.Peers[2].Flags = []string{"slave", "fail"}, []string{"slave", "fail"}
	s.Peers[0].Linked, s.Peers[1].Linked = false, false
	diagnose(v, health.StandbyUnreachable, health.BusLinkDown, health.ClusterDown, health.LinkDown)

	*s = Node{Line: s.Line, Addr: s.Addr, Err: errors.New("s is down")}
	v.MarkRegions()
	require.Equal(t, "west", s.Region)
	diagnose(v, health.StandbyUnreachable)
}

func TestStandbyIsNoFailoverCandidate(t *testing.T) {
	v, p, r, s := regionalView(t, "")
	v.Zones = map[*Node]string{p: "a", r: "a", s: "b"}
	require.Empty(t, v.ZoneWarnings(), "the active region has one zone")

	v.Nodes = []*Node{p, s}
	require.Contains(t, v.replicaWarnings()[0].Text, "start an empty node with cluster-region east")
	require.Equal(t, []string{"p"}, v.Risks()[0].NotPromotable)
}
