package topology

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/slots"
)

func TestZoneWarnings(t *testing.T) {
	// The zones are those of three primaries and then of their replicas.
	for zones, want := range map[string]string{
		"- - - - - -": "",
		"a a a a a a": "",
		"a b c b c a": "",
		"a b a b a b": "",
		"a b c b c -": "but not on node5.",
		"a b c a c b": "node0 and all of its replicas are in availability zone a.",
		"a a b b c c": "2 of 3 primaries are in availability zone a.",
	} {
		v := &View{Zones: map[*Node]string{}}
		for i, zone := range strings.Fields(zones) {
			n := &Node{Addr: "node" + strconv.Itoa(i), Conn: &client.Conn{}}
			if n.ID = strconv.Itoa(i); i < 3 {
				n.Slots.Add(slots.Slot(i))
			} else {
				n.Primary = strconv.Itoa(i - 3)
			}
			if v.Nodes = append(v.Nodes, n); zone != "-" {
				v.Zones[n] = zone
			}
		}
		got := v.ZoneWarnings()
		if want == "" {
			require.Empty(t, got, zones)
			continue
		}
		require.Len(t, got, 1, zones)
		require.Contains(t, got[0].Text, want)
	}
}

func TestShardOnOneMachine(t *testing.T) {
	p, r := &Node{Addr: "p", Conn: &client.Conn{}}, &Node{Addr: "r", Conn: &client.Conn{}}
	p.ID, r.Primary, r.Flags = "1", "1", []string{"slave"}
	p.Slots.Add(0)
	v := &View{Nodes: []*Node{p, r}}
	require.Empty(t, v.ZoneWarnings())
	p.ReadInfo("cluster_autopilot_machine:m1\r\n")
	r.ReadInfo("cluster_autopilot_machine:m2\r\n")
	require.Empty(t, v.ZoneWarnings())
	r.ReadInfo("cluster_autopilot_machine:m1\r\n")
	require.Contains(t, v.ZoneWarnings()[0].Text, "p and all of its replicas run on the machine m1.")
}
