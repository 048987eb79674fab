package memusage

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

func TestReplicaInPlaceOfALostPrimary(t *testing.T) {
	replica := func(keys, offset, downFor int) string {
		return fmt.Sprintf("db3:keys=%d\nslave_repl_offset:%d\nmaster_link_status:down\nmaster_link_down_since_seconds:%d\n", keys, offset, downFor)
	}
	for name, c := range map[string]struct {
		replicas     []string
		source, note string
	}{
		"never synchronized":    {[]string{replica(5, 1, -1)}, "", "has not synchronized"},
		"empty":                 {[]string{replica(0, 100, 3)}, "", "has no keys"},
		"highest offset":        {[]string{replica(5, 900, -1), replica(5, 100, 3), replica(5, 200, 90)}, "r2", "down for 1m30s"},
		"restarted in sync":     {[]string{replica(5, 100, -1) + "in_sync_member:1\n"}, "r0", "down since it started"},
		"linked to an idle one": {[]string{"master_link_status:up\n"}, "r0", "link is up"},
	} {
		primary := &topology.Node{Line: topology.Line{ID: "p"}, Addr: "p"}
		primary.Slots.Add(0)
		v := &topology.View{Nodes: []*topology.Node{primary}}
		surveys := map[*topology.Node]*survey{primary: {node: primary, err: errors.New("down")}}
		for i, info := range c.replicas {
			n := &topology.Node{Line: topology.Line{Primary: "p", Flags: []string{"slave"}}, Addr: fmt.Sprint("r", i), Conn: &client.Conn{}}
			v.Nodes = append(v.Nodes, n)
			surveys[n] = &survey{node: n, info: info}
		}
		sources, notes := chooseSources(v, surveys)
		source := ""
		for _, n := range sources {
			source += n.Addr
		}
		require.Equal(t, c.source, source, name)
		require.Contains(t, strings.Join(notes, "\n"), c.note, name)
	}
}
