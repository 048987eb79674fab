//go:build integration

package regions

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestStandby(t *testing.T) {
	c := form(t, 1, 3, 1, "--proxy-port PORT --shutdown-timeout 3600")
	primary, standby := c.east[0], c.west[0]

	// It does not count, unless it moves into the active region.
	require.Equal(t, "2", primary.session("SET key 1", "WAIT 2 0").Str)
	require.Equal(t, "2", primary.session("SET key 2", "WAIT 3 100").Str)
	require.Equal(t, "2", primary.info("connected_slaves"))
	require.Equal(t, "1", primary.info("connected_standbys"))
	require.Contains(t, primary.info("slave2"), fmt.Sprintf("port=%d,", standby.Port))
	primary.do("CONFIG SET min-replicas-to-write 3")
	require.Contains(t, primary.reply("SET key 3"), "NOREPLICAS")
	standby.do("CONFIG SET cluster-region east")
	poll.Equal(t, "OK", func() string { return primary.reply("SET key 3") }, "the third replica to count")
	require.Equal(t, "3", primary.session("SET key 3", "WAIT 3 0").Str)
	require.Equal(t, "3", primary.info("connected_slaves"))
	require.Equal(t, "0", primary.info("connected_standbys"))
	standby.do("CONFIG SET cluster-region west")
	poll.Equal(t, "2", func() string { return primary.info("min_slaves_good_slaves") }, "the standby not to count")
	primary.do("CONFIG SET min-replicas-to-write 2")

	// It serves reads and the clients of its proxy, and redirects writes.
	require.Equal(t, "3", standby.session("READONLY", "GET key").Str)
	require.Equal(t, "MOVED 12539 "+primary.Addr, standby.session("READONLY", "SET key 4").Str)
	require.Equal(t, "OK", standby.proxySession("SET key 4").Str)
	require.Equal(t, "4", primary.reply("GET key"))

	// While it is cut off, writes and shared settings go on. It then needs no full resynchronization.
	syncs := c.fullSyncs()
	signal(t, c.west, syscall.SIGSTOP)
	primary.do("CLUSTER CONFIG SET maxclients 777")
	for range 12 {
		primary.do("SET large", strings.Repeat("x", 1<<20))
	}
	require.Equal(t, "2", primary.session("SET key 5", "WAIT 2 0").Str)
	primary.do("CLIENT KILL TYPE replica")
	signal(t, c.west, syscall.SIGCONT)
	poll.Equal(t, "5", func() string { return standby.session("READONLY", "GET key").Str }, "the standby to catch up")
	require.Equal(t, syncs, c.fullSyncs())

	// A shutdown does not wait for it.
	c.awaitActive("east", c.all())
	signal(t, c.west, syscall.SIGSTOP)
	primary.do("SET key 6")
	primary.do("CONFIG SET auto-failover-on-shutdown no")
	require.NoError(t, primary.Stop(poll.Limit))
}
