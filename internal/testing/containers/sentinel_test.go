//go:build docker

package containers

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

const (
	sentinelProject          = "clusternode-sentinel-test"
	sentinelPasswordVariable = "REDIS_PASSWORD"
)

var sentinelAddrs = []string{"sentinel-1:26379", "sentinel-2:26379", "sentinel-3:26379"}

// TestSentinelExample: examples/sentinel fails over, and keeps its data and roles when all containers are recreated with a password.
func TestSentinelExample(t *testing.T) {
	testrun.Tier3(t)
	compose := func(args ...string) string {
		return composeFile(t, sentinelProject, "examples/sentinel/docker-compose.yml", args...)
	}
	self, err := os.Executable()
	require.NoError(t, err)
	began := time.Now()
	inside := func(step string) {
		docker(t, "run", "--rm", "--network", sentinelProject+"_default", "--volume", self+":/visitor:ro", "--user", "0", "--no-healthcheck",
			"--env", sentinelPasswordVariable, "--env", "SENTINEL_STEP="+step, "--entrypoint", "/visitor", "clusternode", "-test.run", "^TestSentinelVisitor$", "-test.v")
		t.Logf("%s after %s", step, time.Since(began))
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(compose("logs", "--no-color", "--tail", "40"))
		}
		compose("down", "--volumes", "--timeout", "0")
	})
	t.Setenv(sentinelPasswordVariable, "")
	buildImage(t)
	compose("build", "node-1")
	compose("up", "--detach")
	inside("started")

	compose("kill", "node-1")
	inside("failed over")

	compose("down")
	t.Setenv(sentinelPasswordVariable, "password "+awkward)
	compose("up", "--detach")
	inside("recreated")
	containers := strings.Fields(compose("ps", "--quiet"))
	poll.NoError(t, func() error {
		states := docker(t, append([]string{"inspect", "--format", "<{{.State.Health.Status}}>"}, containers...)...)
		return contains(states, "<healthy>", 6)
	}, "all containers are healthy")
}

// TestSentinelVisitor is the client of TestSentinelExample. It runs in a container, where SENTINEL_STEP says what to expect.
func TestSentinelVisitor(t *testing.T) {
	step, password := os.Getenv("SENTINEL_STEP"), os.Getenv(sentinelPasswordVariable)
	if step == "" {
		return
	}
	logging.Disable()
	ctx := context.Background()
	var sentinels []*redis.SentinelClient
	for _, addr := range sentinelAddrs {
		s := redis.NewSentinelClient(&redis.Options{Addr: addr, Password: password})
		defer s.Close()
		sentinels = append(sentinels, s)
	}
	r := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "mymaster", SentinelAddrs: sentinelAddrs, Password: password, SentinelPassword: password})
	defer r.Close()

	for i, s := range sentinels {
		poll.NoError(t, func() error {
			m, err := s.Master(ctx, "mymaster").Result()
			if err == nil && (m["flags"] != "master" || m["num-other-sentinels"] != "2" || m["num-slaves"] != "2" ||
				!strings.HasPrefix(m["ip"], "node-") || (m["ip"] == "node-1") != (step == "started")) {
				err = fmt.Errorf("%v", m)
			}
			return err
		}, sentinelAddrs[i]+" knows the primary and the other sentinels")
	}
	poll.NoError(t, func() error { return r.SAdd(ctx, "steps", step).Err() }, "a write")
	switch step {
	case "started":
		poll.NoError(t, func() error {
			replies, err := r.Pipelined(ctx, func(p redis.Pipeliner) error {
				p.Incr(ctx, "counter")
				return p.Do(ctx, "WAIT", 2, 1000).Err()
			})
			if err != nil {
				return err
			}
			return contains(replies[1].String(), ": 2", 1)
		}, "both replicas have the write")
		for _, s := range sentinels {
			require.NoError(t, s.Set(ctx, "mymaster", "down-after-milliseconds", "2000").Err())
			require.NoError(t, s.Set(ctx, "mymaster", "failover-timeout", "5000").Err())
		}
	case "recreated":
		require.ElementsMatch(t, []string{"started", "failed over", "recreated"}, r.SMembers(ctx, "steps").Val())
		for i, s := range sentinels {
			require.Equal(t, "2000", s.Master(ctx, "mymaster").Val()["down-after-milliseconds"])
			anonymous := redis.NewSentinelClient(&redis.Options{Addr: sentinelAddrs[i]})
			require.ErrorContains(t, anonymous.Ping(ctx).Err(), "NOAUTH")
			anonymous.Close()
			// A sentinel waits for four hello periods and its next INFO before it demotes the old primary.
			require.NoError(t, s.Process(ctx, redis.NewCmd(ctx, "SENTINEL", "DEBUG", "info-period", 200, "publish-period", 200)))
		}
		poll.NoError(t, func() error { return contains(r.Info(ctx, "replication").Val(), "ip=node-", 2) }, "the old primary is a replica")
	}
}

func contains(text, part string, times int) error {
	if strings.Count(text, part) != times {
		return fmt.Errorf("expected %q %d times in %q", part, times, text)
	}
	return nil
}
