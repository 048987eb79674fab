package member

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

func TestDefaultNameIsValid(t *testing.T) {
	require.Equal(t, "db-1.example.com-6379", defaultName("db-1.example.com", 6379))
	for _, hostname := range []string{"a b,c=d\xff", strings.Repeat("é", 300)} {
		require.NoError(t, config.New().Set([]config.Pair{{Name: "cluster-announce-human-nodename", Value: defaultName(hostname, 65535)}}, true))
	}
}

func TestAnInvalidSeedKeepsAClusterFromBeingFounded(t *testing.T) {
	b, _ := start(t, &host{}, "--cluster-autopilot", "yes", "--cluster-shards", "1", "--cluster-seeds", "no-port:x")
	b.tasks.Go(b.FollowSeeds)
	poll.Contains(t, "no-port:x", func() string { return b.Node().View().Autopilot().WaitsFor })
}

func TestLoadMeter(t *testing.T) {
	l := loadMeter{total: &[slots.Count]int64{5e6, 9e9}}
	after := func(d time.Duration, total ...int64) []int {
		var all [slots.Count]int64
		var costs [slots.Count]int
		copy(all[:], total)
		l.update(l.at.Add(d), &all, &costs)
		return costs[:2]
	}
	require.Equal(t, []int{1000, 500}, after(2*cluster.CostsEvery, 7e6, 1e6), "the second slot's counter was reset")
	require.Equal(t, []int{1000, 400}, after(cluster.CostsEvery, 8e6, 1e6))
}

func TestCountsLoadOnlyWhileItIsNeeded(t *testing.T) {
	for _, byOperator := range []string{"yes", "no"} {
		b, _ := start(t, &host{}, "--cluster-slot-stats-enabled", byOperator)
		counting := b.countLoad(true, b.countLoad(true, false))
		require.True(t, b.cfg.Bool("cluster-slot-stats-enabled"))
		require.False(t, b.countLoad(false, counting))
		require.Equal(t, byOperator == "yes", b.cfg.Bool("cluster-slot-stats-enabled"))
	}
}
