package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

// A node that has lost its nodes.conf returns to its shard, and removes its old entry only when that is safe.
func TestForgetFormerSelf(t *testing.T) {
	for name, c := range map[string]struct {
		change    func(m *Machine, former *node)
		forgotten bool
	}{
		"replaced":        {func(*Machine, *node) {}, true},
		"not failed":      {func(_ *Machine, n *node) { n.fail = false }, false},
		"connected":       {func(_ *Machine, n *node) { n.link = true }, false},
		"another name":    {func(_ *Machine, n *node) { n.rec.Hostname = "other" }, false},
		"another address": {func(_ *Machine, n *node) { n.rec.Host = "10.0.0.8" }, false},
		"another shard":   {func(_ *Machine, n *node) { n.rec.Shard = id40("3") }, false},
		"with slots":      {func(m *Machine, n *node) { m.bind(100, n) }, false},
		"no data yet":     {func(m *Machine, _ *node) { m.data.Synced = false }, false},
		"in sync": {func(m *Machine, n *node) {
			m.nodes[id40("2")].rec.sync.members = listOf([]incarnation{n.incarnation()})
		}, false},
	} {
		m := lone(nil)
		m.self.rec.Host = "10.0.0.5"
		withPeer(m, "2", func(r *Record) { r.Claims.AddRange(slots.Range{First: 0, Last: 9}) })
		withPeer(m, "3", func(r *Record) { r.Claims.AddRange(slots.Range{First: 10, Last: 19}) })
		withPeer(m, "4", func(r *Record) { r.Primary, r.Shard = id40("2"), id40("2") })
		former := withPeer(m, "5", func(r *Record) { r.Primary, r.Shard = id40("2"), id40("2") })
		m.Ready()
		require.True(t, m.JoinShard(time.Minute))
		require.Equal(t, id40("2"), m.self.rec.Primary, "although the other shard has no replica")

		former.fail, m.data.Synced, m.data.FromPrimary = true, true, true
		c.change(m, former)
		m.ForgetFormerSelf(time.Minute)
		require.Equal(t, c.forgotten, m.nodes[former.id] == nil, name)
	}
}
