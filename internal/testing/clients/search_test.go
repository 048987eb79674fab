//go:build clients

package clients

import (
	"testing"
	"time"

	"clusternode/internal/testing/chaos"
	"clusternode/internal/testing/testrun"
)

// These share their dependencies.
var (
	redisVL = app{
		name: "RedisVL", folder: "search", pins: "requirements.txt",
		// RedisVL does not support Python 3.15 yet, so the folder's .python-version names an older interpreter.
		install: `"python$(cat .python-version)" -m venv "$DEPS" && ` + pipRequirements,
		run:     `"$DEPS/bin/python" -B vl.py`,
	}
	redisOM = app{name: "Redis OM", folder: "search", run: `"$DEPS/bin/python" -B om.py`}
)

// TestSearchApps runs RedisVL as a cluster client and in a pinned tenant, and Redis OM through the proxy in a sharded
// database, while a primary is killed and slots migrate. Replication is synchronous, so every result must be exact.
func TestSearchApps(t *testing.T) {
	testrun.Tier3(t)
	deps := redisVL.prepare(t)
	c := chaos.Start(t, chaos.Plan{
		Server: ours(t), Primaries: 3, Replicas: 1, Timeout: 2 * time.Second, Synchronous: true, Proxy: true, Tenants: true, Voters: 3,
	})
	tenant, entry, victim := c.AddTenant("vectors"), c.Nodes[0], c.Shards[1]
	c.MigrateSlot(tenant.Number.Slot(), victim)
	c.AwaitWhole()
	const login = "redis://default:" + chaos.Password + "@"
	all := []*appProcess{
		redisVL.start(t, deps, login+entry.Addr, "cluster"),
		redisVL.start(t, deps, tenant.URL, "proxy"),
		redisOM.start(t, deps, login+entry.ProxyAddr()),
	}
	awaitRounds(t, "startup", all...)

	c.AwaitWhole()
	old := victim.Primary()
	old.Kill()
	victim.AwaitFailover(old)
	old.Restart()
	c.AwaitWhole()
	awaitRounds(t, "the failover", all...)

	c.Admin("reshard", entry.Addr, "--yes", "--from", "all", "--to", c.Shards[2].Primary().Addr, "--slots", "4000")
	c.AwaitWhole()
	c.MigrateSlot(tenant.Number.Slot(), c.Shards[2])
	awaitRounds(t, "the reshard", all...)
	for _, p := range all {
		p.finish(t)
	}
}
