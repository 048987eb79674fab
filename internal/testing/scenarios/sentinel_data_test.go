//go:build oracle

package scenarios

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSentinelDemotesPausedPrimary(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		g := startGroup(t, kind, 1)
		s := g.monitor([]string{ours})
		g.primary.do("CLIENT", "PAUSE", longTime, "WRITE")
		g.primary.await("blocked_clients", "1") // the hello message
		s.failover()
		g.primary.await("master_port", g.replicas[0].port())
	})
}

func TestSentinelDoesNotPromoteEmptyReplica(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		g := startGroup(t, kind, 1)
		replica := g.replicas[0]
		s := g.monitor([]string{ours})
		g.primary.do("SET", "k", "v")
		g.primary.Crash()
		replica.Crash()
		require.NoError(t, replica.Restart()) // It loads at most the empty RDB file of its first synchronization.
		s.logs("+reboot slave")
		s.set("down-after-milliseconds", "1000", "failover-timeout", "500")
		s.logs("Not promoting replica 127.0.0.1:" + replica.port())
		assert.NotContains(t, s.Log(), "+promoted-slave")

		s.set("failover-timeout", "10000")
		s.failover()
		replica.await("role", "master")
	})
}

// TestSentinelPromotesReplicaOfRestartedPrimary restarts a primary without its data before a sentinel has missed it.
func TestSentinelPromotesReplicaOfRestartedPrimary(t *testing.T) {
	kinds := []string{ours + " " + ours, ours + " " + specSentinel, specSentinel + " " + ours}
	inParallel(t, kinds, func(t *testing.T, kinds string) {
		sentinelKind, replicaKind, _ := strings.Cut(kinds, " ")
		g := startGroup(t, ours, 0, "--save", "")
		replica := start(t, binary(t, replicaKind), "--replicaof", "127.0.0.1", g.primary.port())
		g.replicas = []*node{replica}
		s := g.monitor([]string{sentinelKind})
		g.primary.do("SET", "k", "v")
		replica.until("the key", func() bool { return replica.text("GET", "k") == "v" })
		g.primary.Crash()
		require.NoError(t, g.primary.Restart())
		if sentinelKind != ours {
			s.set("down-after-milliseconds", "3000")
		}
		g.awaitPrimary(replica)
		g.primary.awaitReplicaOf(replica)
		assert.Equal(t, "v", g.primary.text("GET", "k"))
	})
}

// TestPrimaryWithAOFRecoversFromKill kills a primary while its replica is ahead by an unacknowledged write.
func TestPrimaryWithAOFRecoversFromKill(t *testing.T) {
	inParallel(t, []string{"intact", "truncated"}, func(t *testing.T, damage string) {
		g := startGroup(t, ours, 1, "--appendonly", "yes")
		primary, replica := g.primary, g.replicas[0]
		primary.do("SET", "acknowledged", strings.Repeat("v", 1000))
		primary.do("DEBUG", "AOF-FLUSH-SLEEP", "100000000")
		require.NoError(t, primary.conn().Send("SET", "unacknowledged", "v"))
		replica.until("both keys", func() bool { return replica.number("DBSIZE") == 2 })
		primary.Crash()
		if damage == "truncated" {
			files, err := filepath.Glob(filepath.Join(primary.Dir, "appendonlydir", "*.incr.aof"))
			require.NoError(t, err)
			require.NoError(t, os.Truncate(files[len(files)-1], 500))
		}
		require.NoError(t, primary.Restart())
		if damage == "truncated" {
			primary.await("crash_recovery", "failover")
			assert.EqualValues(t, 2, replica.number("DBSIZE"))
			return
		}
		primary.do("SET", "later", "v")
		replica.until("the next write", func() bool { return replica.text("GET", "later") == "v" })
		assert.NotContains(t, replica.text("INFO", "persistence"), "retained")
	})
}

func TestSentinelKnowsReplicaUnderTwoAddresses(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		g := startGroup(t, kind, 1, "--bind", "127.0.0.1", "127.0.0.2")
		replica := g.replicas[0]
		s := startSentinel(t, ours, monitorLines(g.primary.port(), 1, "sentinel known-replica mymaster 127.0.0.2 "+replica.port())...)
		s.until("both addresses", func() bool {
			list := s.do("SENTINEL", "REPLICAS", groupName).Elems
			return len(list) == 2 && replyFields(list[0])["runid"] != "" && replyFields(list[1])["runid"] != ""
		})
		s.failover()
		g.primary.awaitReplicaOf(replica)
		assert.Equal(t, "127.0.0.1", s.primary()["ip"])
		assert.Equal(t, "OK", replica.text("SET", "k", "v"))
		assert.NotContains(t, s.Log(), "+slave-reconf-sent")
	})
}

func TestSentinelShowsRefusingPrimaryAsDisconnected(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		primary := start(t, binary(t, kind))
		primary.do("ACL", "SETUSER", "default", "resetchannels")
		s := startSentinel(t, ours, monitorLines(primary.port(), 2)...)
		s.logs("SUBSCRIBE failed")
		assert.Equal(t, "master,disconnected", s.primary()["flags"])
		primary.do("ACL", "SETUSER", "default", "allchannels")
		s.awaitInstances(0, 0)
	})
}
