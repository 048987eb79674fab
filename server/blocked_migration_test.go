package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// The replies are those of Redis 7.2. Keys tagged {b} are in slot 3300.
func TestBlockedClientsDuringSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothClusters(t, func(t *testing.T, nodes []*testNode) {
		source, target := nodes[0], nodes[1]
		a, b := source.dial(), target.dial()
		sourceID, targetID := source.s.bus.node.View().MyID(), target.s.bus.node.View().MyID()
		port := fmt.Sprint(target.s.cfg.Int("port"))
		block := func(n *testNode, command string) *testClient {
			c, before := n.dial(), n.s.clients.blocked.Load()
			if n == target {
				require.Equal(t, "+OK", c.do("ASKING"))
			}
			c.send(strings.Fields(command)...)
			poll.Until(t, func() bool { return n.s.clients.blocked.Load() > before })
			return c
		}
		require.Equal(t, "+OK", a.do("XGROUP", "CREATE", "{b}s", "g", "$", "MKSTREAM"))
		group := block(source, "XREADGROUP GROUP g c BLOCK 0 STREAMS {b}s >")
		waiting := map[string]*testClient{}
		for _, command := range []string{
			"BLPOP {b}1 0", "BRPOP {b}1 {b}2 0", "BLMOVE {b}1 {b}2 LEFT LEFT 0", "BRPOPLPUSH {b}1 {b}2 0", "BLMPOP 0 1 {b}1 LEFT",
			"BZPOPMIN {b}1 0", "BZPOPMAX {b}1 0", "BZMPOP 0 1 {b}1 MIN", "XREAD BLOCK 0 STREAMS {b}s {b}1 $ $",
		} {
			waiting[command] = block(source, command)
		}
		require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", "3300", "IMPORTING", sourceID))
		require.Equal(t, "+OK", a.do("CLUSTER", "SETSLOT", "3300", "MIGRATING", targetID))
		asking := block(target, "BLPOP {b}t 0")
		require.Equal(t, "+OK", a.do("MIGRATE", "127.0.0.1", port, "{b}s", "0", "30000"))
		require.Equal(t, "-ASK 3300 127.0.0.1:"+port, group.read())

		require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", "3300", "NODE", targetID))
		for command, c := range waiting {
			require.Equal(t, "-MOVED 3300 127.0.0.1:"+port, c.read(), command)
		}
		poll.Equal(t, ":1", func() string { return b.do("RPUSH", "{b}t", "v") })
		require.Equal(t, `*[$"{b}t" $"v"]`, asking.read())
	})
}
