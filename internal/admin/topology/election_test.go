package topology

import (
	"net"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
)

func TestFailoverExpected(t *testing.T) {
	// Node a has not answered for two seconds. The last line is the INFO of its replica.
	const crashed = `a a:1@2 master - 98000 50000 1 disconnected 0-99
b b:1@2 master - 0 100000 2 connected 100-199
c c:1@2 master - 0 100000 3 connected 200-16383
r r:1@2 slave a 0 100000 1 connected
|master_link_down_since_seconds:2`
	const expected, force, unlinked = "A failover is expected", "failover r:1 --force", "master_link_down_since_seconds:2"
	for name, c := range map[string]struct {
		replace []string
		want    string
	}{
		"crashed":               {nil, expected},
		"not pinged yet":        {[]string{"98000", "0"}, expected},
		"marked as failed":      {[]string{"master - 98000", "master,fail - 84000"}, expected},
		"frozen":                {[]string{"disconnected", "connected", unlinked, ""}, expected},
		"overdue":               {[]string{"98000", "70000"}, force},
		"overdue without pings": {[]string{"98000", "0", "seconds:2", "seconds:30"}, force},
		"short timeout":         {[]string{"98000", "90000", unlinked, "# Health\r\nhealth_status:ok\r\nsetting_cluster_node_timeout:1000\r\n"}, force},
		"failover is off":       {[]string{"slave", "slave,nofailover"}, force},
		"never synchronized":    {[]string{"seconds:2", "seconds:-1"}, force},
		"replica is cut off":    {[]string{"slave", "slave,fail?"}, force},
		"voter is cut off":      {[]string{"b:1@2 master", "b:1@2 master,fail?"}, force},
		"not in sync":           {[]string{unlinked, "in_sync_member:0"}, "--takeover"},
		"answers its peers":     {[]string{"98000", "99990", "disconnected", "connected"}, "still connected"},
	} {
		t.Run(name, func(t *testing.T) {
			text, info, _ := strings.Cut(strings.NewReplacer(c.replace...).Replace(crashed), "|")
			lines, err := ParseNodes(text)
			require.NoError(t, err)
			nodes := []*Node{{Line: lines[0], Err: net.ErrClosed}}
			for _, l := range lines[1:] {
				nodes = append(nodes, &Node{Line: l, Addr: l.ID + ":1", Conn: &client.Conn{}, Info: &info})
			}
			nodes[3].ReadInfo(info)
			problems := agree(nodes...).Problems()
			require.Contains(t, problems[0].Text, c.want)
			require.Equal(t, c.want == expected, strings.Contains(problems[1].Text, "Wait for the failover"))
			if c.want == expected {
				require.Empty(t, recommended(problems[0].Text))
			}
		})
	}
}
