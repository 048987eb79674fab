//go:build oracle

package chaos

import (
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
)

// TestLossOfThePrimaryDuringALoad destroys a primary and its disk while its only replica has freed its data for a
// full resynchronization. In the second scene the replica crashes too.
func TestLossOfThePrimaryDuringALoad(t *testing.T) {
	testrun.Tier3(t)
	for name, crashes := range map[string]bool{"the replica is elected": false, "the replica crashes": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := Start(t, Plan{
				Server: server(t), Primaries: 3, Replicas: 1, Timeout: time.Second, Synchronous: true, Plain: true,
				Args: []string{"--appendonly", "yes"},
			})
			c.playUnderLoad(Scene{name, func(c *Cluster, s *Shard) { losePrimaryDuringLoad(c, s, crashes) }}, 0)
		})
	}
}

func losePrimaryDuringLoad(c *Cluster, s *Shard, replicaCrashes bool) {
	primary, replica := s.Primary(), s.Replica()
	primary.Do("CONFIG", "SET", "cluster-min-in-sync-replicas", "1") // so no write is acknowledged without the replica
	replica.Do("CONFIG", "SET", "key-load-delay", "600000000")
	primary.Do("DEBUG", "CHANGE-REPL-ID")
	replica.Do("CLIENT", "KILL", "TYPE", "master")
	c.until("load on "+replica.Name, func() string {
		info := replica.Do("INFO").Str
		if infoField(info, "loading") != "1" || infoField(info, "db0") != "" {
			return "it has its old data"
		}
		return ""
	})
	primary.Kill()
	if replicaCrashes {
		replica.Kill()
		replica.Restart()
		primary.RestartEmpty()
		return
	}
	replica.Do("CONFIG", "SET", "key-load-delay", "0")
	s.AwaitFailover(primary)
	primary.RestartEmpty()
}
