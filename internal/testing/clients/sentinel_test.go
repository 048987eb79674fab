//go:build clients

package clients

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestSentinelClients: the Sentinel clients of redis-py, Jedis and go-redis find the new primary after the old one is killed,
// and read all their acknowledged writes from it. redis-py asks the sentinels again; the others subscribe to +switch-master.
func TestSentinelClients(t *testing.T) {
	classes := t.TempDir()
	must(t, "javac", "-J-XX:TieredStopAtLevel=1", "-cp", jedis(t), "-d", classes, "testdata/apps/sentinel/Writer.java")
	apps := []app{
		{name: "redis-py", folder: "sentinel", run: fmt.Sprintf("%q writer.py", python(t))},
		{name: "Jedis", folder: "sentinel", run: fmt.Sprintf("java -XX:TieredStopAtLevel=1 -cp %q Writer", jedis(t)+":"+classes)},
	}
	for _, c := range []struct{ name, password, sentinelPassword string }{{"open", "", ""}, {"passwords", "for-nodes", "for-sentinels"}} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			primary := startReplicatedPrimary(t, c.password)
			addrs, sentinels := startSentinels(t, primary, c.password, c.sentinelPassword)
			r := redis.NewFailoverClient(&redis.FailoverOptions{
				MasterName: "mymaster", SentinelAddrs: addrs, Password: c.password, SentinelPassword: c.sentinelPassword,
			})
			t.Cleanup(func() { r.Close() })
			writers := []*appProcess{startGoRedisWriter(t, r)}
			for _, a := range apps {
				writers = append(writers, a.start(t, "", append([]string{c.password, c.sentinelPassword}, addrs...)...))
			}
			awaitRounds(t, "the start", writers...)
			for _, s := range sentinels {
				poll.Until(t, func() bool {
					clients := redis.NewStringCmd(t.Context(), "CLIENT", "LIST", "TYPE", "pubsub")
					require.NoError(t, s.Process(t.Context(), clients))
					return clients.Val() != ""
				}, "a subscriber")
			}

			// The timeout is short only while the primary is dead, so that load causes no other failover.
			downAfter := func(ms string) {
				for _, s := range sentinels {
					require.NoError(t, s.Set(t.Context(), "mymaster", "down-after-milliseconds", ms).Err())
				}
			}
			primary.Crash()
			downAfter("1000")
			poll.Until(t, func() bool {
				addr, err := sentinels[0].GetMasterAddrByName(t.Context(), "mymaster").Result()
				require.NoError(t, err)
				return addr[1] != strconv.Itoa(primary.Port)
			}, "the failover")
			downAfter("60000")
			awaitRounds(t, "the failover", writers...)
			poll.Contains(t, "state=online", func() string { return r.Info(t.Context(), "replication").Val() }, "the other replica")
			for _, w := range writers {
				w.finish(t)
			}
		})
	}
}

// startReplicatedPrimary returns a primary whose two replicas are online.
func startReplicatedPrimary(t *testing.T, password string) *testserver.Server {
	args := []string{"--requirepass", password, "--masterauth", password, "--repl-diskless-sync-delay", "0"}
	primary := testserver.Start(t, ours(t), testserver.Options{Args: args})
	for range 2 {
		testserver.Start(t, ours(t), testserver.Options{Args: slices.Concat(args, []string{"--replicaof", "127.0.0.1", strconv.Itoa(primary.Port)})})
	}
	r := redis.NewClient(&redis.Options{Addr: primary.Addr, Password: password})
	defer r.Close()
	poll.Until(t, func() bool {
		return r.Incr(t.Context(), "counter").Err() == nil && r.Do(t.Context(), "WAIT", 2, 100).Val() == int64(2)
	}, "the replicas")
	return primary
}

// startSentinels returns three sentinels that know each other and both replicas.
func startSentinels(t *testing.T, primary *testserver.Server, password, sentinelPassword string) (addrs []string, clients []*redis.SentinelClient) {
	text := fmt.Sprintf("bind 127.0.0.1\nsentinel monitor mymaster 127.0.0.1 %d 2\n", primary.Port) +
		"sentinel down-after-milliseconds mymaster 60000\nsentinel failover-timeout mymaster 5000\n"
	if password != "" {
		text += fmt.Sprintf("sentinel auth-pass mymaster %s\nrequirepass %s\n", password, sentinelPassword)
	}
	for range 3 {
		file := filepath.Join(t.TempDir(), "sentinel.conf")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		s := testserver.Start(t, ours(t), testserver.Options{Verb: file, Args: []string{"--sentinel"}})
		c := redis.NewSentinelClient(&redis.Options{Addr: s.Addr, Password: sentinelPassword, ReadTimeout: -1})
		t.Cleanup(func() { c.Close() })
		require.NoError(t, c.Process(t.Context(), redis.NewCmd(t.Context(), "SENTINEL", "DEBUG", "publish-period", 200, "tilt-period", 500)))
		addrs, clients = append(addrs, s.Addr), append(clients, c)
	}
	for _, c := range clients {
		poll.Until(t, func() bool {
			m := c.Master(t.Context(), "mymaster").Val()
			return m["num-slaves"] == "2" && m["num-other-sentinels"] == "2"
		}, "discovery")
	}
	return addrs, clients
}
