//go:build oracle

package chaos

import (
	"slices"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

// TestSearchPlanned checks that every query succeeds and agrees with the model during manual failovers and both kinds
// of reshard. It takes a third of $CHAOSTIME.
func TestSearchPlanned(t *testing.T) {
	testrun.Tier3(t)
	// The timeouts are long, so that a busy machine causes no error.
	c := Start(t, Plan{
		Server: server(t), Primaries: 3, Replicas: 1, Timeout: 10 * time.Second, Proxy: true, Tenants: true, Voters: 3,
		Args: []string{"--search-timeout", "30000", "--cluster-pinned-from", "0"}, // a pinned slot cannot migrate key by key

		Synchronous: true,
	})
	l := startSearchLoad(t, c, uint64(fromEnv(t, "SEED", 72)))
	for round, began := 0, time.Now(); round == 0 || time.Since(began) < chaosTime(t, 0)/3; round++ {
		from, to := c.Shards[round%3], c.Shards[(round+1)%3]
		reshard := func(from, to *Shard, options ...string) {
			c.Admin(append([]string{"reshard", c.Nodes[0].Addr, "--yes", "--from", from.Primary().id(), "--to", to.Primary().id()}, options...)...)
			c.AwaitWhole()
		}
		reshard(from, to, "--slots", "60", "--key-by-key", "--pipeline", "4")
		l.awaitProgress()
		reshard(to, from, "--slots", "60")
		slot := slots.Of([]byte(l.clients[0].model.Key(8 * round % searchKeys)))
		l.repeatUntilProgress(func() {
			c.migrateKeys(slot, c.after(slot).Primary())
			c.AwaitWhole()
		})
		l.repeatUntilProgress(func() {
			c.MigrateSlot(slot, c.after(slot))
			c.AwaitWhole()
		})
		from.Replica().TakeOver("")
		c.AwaitWhole()
		l.awaitProgress()
	}
	l.stop()
	require.Zero(t, l.failed.Load(), "%v", l.lastError.Load())
}

// TestSearchFaults checks that every reply agrees with the model or is an error, while primaries crash, pause and are
// isolated. Then it plays the scenes of $SEED for $CHAOSTIME.
func TestSearchFaults(t *testing.T) {
	testrun.Tier3(t)
	seed := fromEnv(t, "SEED", 72)
	t.Logf("SEED=%d", seed)
	c := Start(t, Plan{
		Server: server(t), Primaries: 3, Replicas: 1, Timeout: time.Second, Apart: true,
		Args: []string{"--appendonly", "yes"}, Synchronous: true, Proxy: true, Tenants: true, Voters: 3,
	})
	c.AddTenant("sharded", "--sharded")
	pinned := c.AddTenant("pinned").Number.Slot()
	l := startSearchLoad(t, c, uint64(seed))
	play := func(scene Scene, shard int) {
		c.AwaitWhole()
		c.Play(scene, shard)
		l.awaitProgress()
	}
	used := slots.Of([]byte(l.clients[0].model.Key(0)))
	migrations := []Scene{crashDuringMigration("source", used, pinned), crashDuringMigration("target", used, pinned)}
	began := time.Now()
	for _, name := range []string{"the primary crashes and comes back empty", "the primary is cut off", "the primary stops and goes on after its successor began"} {
		play(Scenes[slices.IndexFunc(Scenes, func(s Scene) bool { return s.Name == name })], c.SlotOwner(pinned).Shard.index)
	}
	play(migrations[0], 0)
	for script := NewScript(seed, slices.Repeat(migrations, 3)...); time.Since(began) < chaosTime(t, 0); {
		if scene, shard := script.Next(len(c.Shards)); scene.Name != takeover {
			play(scene, shard)
		}
	}
}

// TestSearchWaitsForCommit checks that another node's query does not reveal a write that a failover could lose.
func TestSearchWaitsForCommit(t *testing.T) {
	// With this timeout, the isolated replica stays in the in-sync set.
	c := Start(t, Plan{Server: server(t), Primaries: 2, Replicas: 1, Timeout: 20 * time.Second, Apart: true, Synchronous: true, Proxy: true, Tenants: true, Voters: 3})
	coordinator, primary, replica := c.Shards[0].Primary(), c.Shards[1].Primary(), c.Shards[1].Replica()
	coordinator.Do("FT.CREATE", "all", "SCHEMA", "n", "NUMERIC")
	coordinator.Do("FT.SEARCH", "all", "*")
	writer, err := c.dial(primary.Addr, Tenant{}, Patience)
	require.NoError(t, err)
	defer writer.Close()

	c.Isolate(replica)
	require.NoError(t, writer.Send("HSET", c.Shards[1].key("document"), "n", "1"))
	c.until("the write", func() string {
		if infoField(primary.Do("INFO", "keyspace").Str, "db0") == "" {
			return "it has not run"
		}
		return ""
	})
	_, err = coordinator.ask(Patience, "FT.SEARCH", "all", "*", "TIMEOUT", "300")
	require.ErrorContains(t, err, "Timeout")
	c.Heal()
	require.Equal(t, "1", coordinator.Do("FT.SEARCH", "all", "*").Elems[0].Str)
}
