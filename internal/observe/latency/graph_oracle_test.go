//go:build oracle

package latency

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// The picture of an oracle's spikes is drawn from its own history.
func TestGraphAgainstOracle(t *testing.T) {
	bin, err := testserver.Oracle("redis")
	require.NoError(t, err)
	redis, err := testserver.Start(t, bin, testserver.Options{Args: []string{"--enable-debug-command", "yes"}}).Dial()
	require.NoError(t, err)
	defer redis.Close()
	do := func(args ...string) {
		v, err := redis.Do(args...)
		require.NoError(t, err)
		require.Equal(t, "OK", v.Str)
	}
	do("CONFIG", "SET", "latency-monitor-threshold", "1")
	for _, s := range []string{"0.003", "0.012", "0.0015", "0.007"} {
		do("DEBUG", "SLEEP", s)
		time.Sleep(1100 * time.Millisecond) // a spike per second is kept
	}
	for {
		v, err := redis.Do("LATENCY", "HISTORY", "command")
		require.NoError(t, err)
		before := time.Now().Unix()
		graph, err := redis.Do("LATENCY", "GRAPH", "command")
		require.NoError(t, err)
		if time.Now().Unix() != before {
			continue // the ages may have changed in between
		}
		var s spikes
		for _, p := range v.Elems {
			unix, _ := strconv.ParseInt(p.Elems[0].Str, 10, 64)
			ms, _ := strconv.ParseInt(p.Elems[1].Str, 10, 64)
			s.add(unix, ms)
		}
		require.Equal(t, graph.Str, s.graph("command", before))
		return
	}
}
