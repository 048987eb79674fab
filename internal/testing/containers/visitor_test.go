//go:build docker

package containers

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// keysPerVisit are spread over all nodes.
const keysPerVisit = 100

// TestVisitor is a client that runs inside; there VISIT says where it begins.
func TestVisitor(t *testing.T) {
	if addr := os.Getenv("VISIT"); addr != "" {
		visit(t, addr, os.Getenv("ROUND"), "")
	}
}

// visit knows one node and uses the whole cluster: it writes keys of its own and reads those of all visits before. If endpoint is given,
// every address that the cluster tells begins with it.
func visit(t *testing.T, addr, round, endpoint string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{addr}, Password: os.Getenv(passwordVariable), MaxRedirects: 100, MaxRetryBackoff: 100 * time.Millisecond,
		ClusterStateReloadInterval: time.Second})
	defer c.Close()
	for i := range keysPerVisit {
		key := fmt.Sprintf("visit:%s:%d", round, i)
		poll.NoError(t, func() error { return c.Set(ctx, key, i, 0).Err() }, key)
	}
	poll.NoError(t, func() error { return c.SAdd(ctx, "visits", round).Err() }, "the list of visits")
	var rounds []string
	poll.NoError(t, func() (err error) { rounds, err = c.SMembers(ctx, "visits").Result(); return err }, "the visits before")
	require.Contains(t, rounds, round)
	for _, r := range rounds {
		for i := range keysPerVisit {
			key := fmt.Sprintf("visit:%s:%d", r, i)
			poll.NoError(t, func() error {
				got, err := c.Get(ctx, key).Result()
				if err == nil && got != strconv.Itoa(i) {
					t.Fatalf("%s is %q", key, got)
				}
				return err
			}, key)
		}
	}
	if endpoint != "" {
		tells(t, addr, endpoint)
	}
}

// tells looks at every answer that has addresses in it.
func tells(t *testing.T, addr, endpoint string) {
	moved := 0
	for i := range 30 {
		if _, err := do(addr, "GET", strconv.Itoa(i)); err != nil {
			require.Regexp(t, `MOVED \d+ `+endpoint, err.Error())
			moved++
		}
	}
	require.NotZero(t, moved)
	v, err := do(addr, "CLUSTER", "NODES")
	require.NoError(t, err)
	require.GreaterOrEqual(t, strings.Count(v.Str, " "+endpoint), len(nodes), v.Str) // one that lost its disk is there twice
	host, _, _ := strings.Cut(endpoint, ":")
	for _, question := range []string{"SLOTS", "SHARDS"} {
		poll.Until(t, func() bool { // a replica is there as soon as it has data
			v, err = do(addr, "CLUSTER", question)
			return err == nil && strings.Count(fmt.Sprint(v), host) >= len(nodes)
		}, "%s: %v", question, v)
	}
}
