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
	try := func(what string, f func() error) {
		t.Helper()
		var err error
		for ctx.Err() == nil {
			if err = f(); err == nil {
				return
			}
			time.Sleep(50 * time.Millisecond)
		}
		t.Fatalf("%s: %v", what, err)
	}
	for i := range keysPerVisit {
		key := fmt.Sprintf("visit:%s:%d", round, i)
		try(key, func() error { return c.Set(ctx, key, i, 0).Err() })
	}
	try("the list of visits", func() error { return c.SAdd(ctx, "visits", round).Err() })
	var rounds []string
	try("the visits before", func() (err error) { rounds, err = c.SMembers(ctx, "visits").Result(); return err })
	require.Contains(t, rounds, round)
	for _, r := range rounds {
		for i := range keysPerVisit {
			key := fmt.Sprintf("visit:%s:%d", r, i)
			try(key, func() error {
				got, err := c.Get(ctx, key).Result()
				if err == nil && got != strconv.Itoa(i) {
					t.Fatalf("%s is %q", key, got)
				}
				return err
			})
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
		require.Eventually(t, func() bool { // a replica is there as soon as it has data
			v, err = do(addr, "CLUSTER", question)
			return err == nil && strings.Count(fmt.Sprint(v), host) >= len(nodes)
		}, 30*time.Second, 50*time.Millisecond, "%s: %v", question, v)
	}
}
