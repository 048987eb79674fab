//go:build oracle

package chaos

import (
	"fmt"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// redisServer is redis-server 7.0, whose known weaknesses the judges have to find.
func redisServer(t *testing.T) testserver.Binary {
	bin, err := testserver.Oracle("redis")
	require.NoError(t, err)
	return bin
}

// TestFindsALostDataSet: a primary of redis-server that comes back at once, and empty, makes its replica empty, too.
func TestFindsALostDataSet(t *testing.T) {
	testrun.Tier3(t)
	c := small(t, redisServer(t), "--cluster-replica-no-failover", "yes") // also if the restart is slow
	load := c.Load()
	load.awaitConfirmed()
	for _, s := range c.Shards {
		primary := s.Primary()
		primary.Kill()
		primary.Restart()
	}
	c.AwaitWhole()
	load.awaitConfirmed()
	r := load.End()
	require.NotEmpty(t, r.LostConfirmed)
	require.NotEmpty(t, r.Illegal)
	require.Len(t, r.Broken(), 2)
}

// TestFindsTwoPrimaries: a replica that takes over without a vote does not wait until its primary, which is cut off, has given up.
func TestFindsTwoPrimaries(t *testing.T) {
	// A single primary is its own majority, so it still serves however late the takeover is.
	c := Start(t, Plan{Server: redisServer(t), Primaries: 1, Replicas: 1, Timeout: time.Second, Apart: true})
	load := c.Load()
	load.awaitConfirmed()
	old := c.Shards[0].Primary()
	next := c.Shards[0].Replica()
	c.Isolate(old)
	next.TakeOver("TAKEOVER")
	c.until("writes on both primaries", func() string {
		if found := load.watches[0].overlaps(); len(found) == 0 || found[0].writes < c.Timeout {
			return fmt.Sprint("the overlaps are ", found)
		}
		return ""
	})
	c.Heal()
	c.AwaitWhole()
	r := load.End()
	require.Len(t, r.Overlaps, 1)
	require.Equal(t, old, r.Overlaps[0].old.node)
	require.Equal(t, next, r.Overlaps[0].next.node)
	require.Positive(t, r.Overlaps[0].writes)
	require.Positive(t, r.Overlaps[0].reads)
	require.NotEmpty(t, r.Lost)
	require.Empty(t, r.Broken())
}
