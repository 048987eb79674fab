//go:build integration

package regions

import (
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
)

// migrate moves slots to another primary, and returns why that failed, or "".
func (n *node) migrate(slots string, to *node) string {
	if reply := n.reply("CLUSTER MIGRATESLOTS SLOTSRANGE " + slots + " NODE " + to.id); reply != "OK" {
		return reply
	}
	latest := func(field string) string { return client.FieldOf(n.do("CLUSTER GETSLOTMIGRATIONS").Elems[0], field) }
	poll.Until(n.t, func() bool { return latest("state") == "success" || latest("state") == "failed" }, "the migration to end")
	return latest("message")
}

func TestReshard(t *testing.T) {
	c := form(t, 2, 3, 2, "")
	a, b := c.east[0], c.east[1]
	const keys = 2000
	a.do("EVAL", "for i = 1, ARGV[1] do redis.call('SETRANGE', '{b}' .. i, 6000, 'x') end", "1", "{b}", strconv.Itoa(keys)) // slot 3300
	stop, syncs := c.write(), c.fullSyncs()

	require.Empty(t, a.migrate("3000 4000", b))
	require.Equal(t, strconv.Itoa(keys), c.west[1].do("CLUSTER COUNTKEYSINSLOT 3300").Str, "the standby has the keys before the claim")
	require.Empty(t, b.migrate("3000 4000", a), "the same slots go back at once")

	signal(t, c.west, syscall.SIGSTOP)
	problem := a.migrate("5000 5000", b)
	require.Contains(t, problem, "region 'west'")
	require.Contains(t, problem, "detach west")
	a.change("DETACH west")
	poll.Until(t, func() bool { return len(client.Field(b.do("CLUSTER REGION"), "detached").Elems) == 1 }, "the target to know")
	require.Empty(t, a.migrate("5000 5000", b))
	signal(t, c.west, syscall.SIGCONT)
	a.change("ATTACH west")
	c.awaitActive("east", c.all())

	for _, args := range [][]string{{"reshard", a.Addr, "--from", a.id, "--to", b.id, "--slots", "4000", "--yes"}, {"rebalance", a.Addr}} {
		status, out := admin(t, args...)
		require.Zero(t, status, out)
	}
	stop()
	require.Equal(t, syncs, c.fullSyncs())
}
