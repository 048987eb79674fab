//go:build clients

package clients

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"clusternode/internal/testing/chaos"
	"clusternode/internal/testing/testrun"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/stretchr/testify/require"
)

// failovers is how many primaries are killed, one after the other.
var failovers = testrun.Count(4, 10)

// TestFailovers: programs that use go-redis and redis-py go on while primaries die under them. The retries of go-redis bridge each
// failover, so that no call returns an error. Those of redis-py do not pause, so its program tries again. Logged is how long the longest
// call took, tries and all.
func TestFailovers(t *testing.T) {
	c := chaos.Start(t, chaos.Plan{Server: ours(t), Primaries: 3, Replicas: 1, Timeout: time.Second})
	var addrs []string
	for _, n := range c.Nodes {
		addrs = append(addrs, n.Addr)
	}
	endGo := useGoRedis(t, addrs, c.Timeout)
	endPython := useRedisPy(t, addrs, c.Timeout)
	for i := range failovers {
		s := c.Shards[i%len(c.Shards)]
		old := s.Primary()
		old.Kill()
		s.AwaitFailover(old)
		old.Restart()
		c.AwaitWhole()
	}
	endGo()
	endPython()
}

// useGoRedis counts in every shard until the returned function is called.
func useGoRedis(t *testing.T, addrs []string, timeout time.Duration) (end func()) {
	logging.Disable() // it tells of each connection that was refused
	t.Cleanup(logging.Enable)
	c := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: addrs, MaxRedirects: 200, MaxRetryBackoff: timeout / 20, DialerRetries: 1,
		ClusterStateReloadInterval: timeout / 10, // who died sends no MOVED
		ReadTimeout:                timeout,
	})
	ctx, cancel := context.WithCancel(context.Background())
	var callers sync.WaitGroup
	for i := range 6 {
		callers.Go(func() {
			calls, longest := 0, time.Duration(0)
			for ; ctx.Err() == nil; calls++ {
				began := time.Now()
				if err := c.Incr(context.Background(), fmt.Sprintf("go:%d:%d", i, calls%10)).Err(); err != nil {
					t.Errorf("go-redis, after %s: %v", time.Since(began), err)
				}
				longest = max(longest, time.Since(began))
				time.Sleep(time.Millisecond)
			}
			t.Logf("go-redis: %d calls, the longest took %.2f node timeouts", calls, longest.Seconds()/timeout.Seconds())
		})
	}
	end = func() {
		cancel()
		callers.Wait()
		c.Close()
	}
	t.Cleanup(end) // also if the test ends early
	return end
}

// useRedisPy has a program do the same.
func useRedisPy(t *testing.T, addrs []string, timeout time.Duration) (end func()) {
	var out bytes.Buffer
	cmd := exec.Command(python(t), append([]string{"testdata/redis_py_failover.py", fmt.Sprint(timeout.Seconds())}, addrs...)...)
	cmd.Stdout, cmd.Stderr = &out, &out
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	return func() {
		stdin.Close()
		require.NoError(t, cmd.Wait(), out.String())
		t.Log(strings.TrimSpace(out.String()))
	}
}
