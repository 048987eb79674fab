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

// startWithTenants starts a cluster with a pinned and a sharded tenant, and returns the pinned slots of a load. The tenant shares
// its owner with database 1. With TENANTS=0 there are no tenants, and therefore no fixed voters.
func startWithTenants(t *testing.T, p Plan) (*Cluster, []slots.Slot) {
	pinned := []slots.Slot{slots.OfDatabase(1), slots.OfDatabase(2)}
	if fromEnv(t, "TENANTS", 1) == 0 {
		return Start(t, p), pinned
	}
	p.Tenants, p.Voters = true, 3
	c := Start(t, p)
	c.AddTenant("sharded", "--sharded")
	slot := c.AddTenant("pinned").Number.Slot()
	c.MigrateSlot(slot, c.SlotOwner(pinned[0]).Shard)
	c.AwaitWhole()
	return c, append(pinned, slot)
}

// TestProxyPlanned checks that manual failovers and slot migrations cause no error and no disconnect. It takes a third of $CHAOSTIME.
func TestProxyPlanned(t *testing.T) {
	testrun.Tier3(t)
	// The node timeout is long, so that a busy machine causes no automatic failover.
	c, _ := startWithTenants(t, Plan{Server: server(t), Primaries: 3, Replicas: 1, Timeout: 10 * time.Second, Synchronous: true, Proxy: true})
	for began := time.Now(); c.loads == 0 || time.Since(began) < chaosTime(t, 0)/3; {
		l := c.startProxyLoad()
		l.play(c.loads%len(c.Shards), l.plannedScenes()...)
		require.Empty(t, l.problems)
		require.Empty(t, l.disruptions)
	}
}

// TestProxyKeyByKey does the same for a migration with ASK and TRYAGAIN.
func TestProxyKeyByKey(t *testing.T) {
	c := Start(t, Plan{Server: server(t), Primaries: 3, Timeout: 10 * time.Second, Synchronous: true, Proxy: true})
	l := c.startProxyLoad()
	slot := l.keys[0].slot
	l.play(0, Scene{"a slot migrates key by key", func(c *Cluster, _ *Shard) { c.migrateKeys(slot, c.after(slot).Primary()) }})
	require.Empty(t, l.problems)
	require.Empty(t, l.disruptions)
}

// TestProxyFaults kills, isolates and pauses the owner of a pinned database and tenant. Then it plays the scenes of $SEED for $CHAOSTIME.
func TestProxyFaults(t *testing.T) {
	testrun.Tier3(t)
	seed := fromEnv(t, "SEED", 72)
	t.Logf("SEED=%d", seed)
	c, pinned := startWithTenants(t, Plan{
		Server: server(t), Primaries: 3, Replicas: int(fromEnv(t, "REPLICAS", 1+seed%2)), Timeout: time.Second, Apart: true,
		Args: []string{"--appendonly", "yes"}, Synchronous: true, Proxy: true,
	})
	play := func(scene Scene, shard int) {
		l := c.startProxyLoad()
		l.play(shard, scene)
		require.Empty(t, l.problems)
	}
	migrations := []Scene{crashDuringMigration("source", pinned...), crashDuringMigration("target", pinned...)}
	began := time.Now()
	for _, name := range []string{"the primary crashes and comes back empty", "the primary is cut off", "the primary stops and goes on after its successor began"} {
		play(Scenes[slices.IndexFunc(Scenes, func(s Scene) bool { return s.Name == name })], c.SlotOwner(slots.OfDatabase(1)).Shard.index)
	}
	play(migrations[0], 0)
	if c.Tenants {
		play(migrations[0], 2) // the tenant's slot
	}
	for script := NewScript(seed, slices.Repeat(migrations, 3)...); time.Since(began) < chaosTime(t, 0); {
		if scene, shard := script.Next(len(c.Shards)); scene.Name != takeover {
			play(scene, shard)
		}
	}
}
