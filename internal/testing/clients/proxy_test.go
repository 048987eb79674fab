//go:build clients

package clients

import (
	"fmt"
	"io"
	"testing"
	"time"

	"clusternode/internal/testing/chaos"
	"clusternode/slots"

	"github.com/stretchr/testify/require"
)

// proxyApps get only the URL of a proxy, with their index as the database. Each does a round of work at the start and for each
// line of its standard input, checks the results and prints "round". All the time, it also stores a value, or a job in a queue
// without a worker, and prints "stored" when that is acknowledged. When its input closes, it checks that each such value
// is there, or that each such job runs.
var proxyApps = []app{
	pythonApp("Django, sharded", "proxy_django.py"),
	pythonApp("Django, pinned", "proxy_django.py"),
	pythonApp(celery, "proxy_celery.py"),
	pythonApp("RQ", "proxy_rq.py"),
	{name: "BullMQ", folder: "bullmq", pins: "package-lock.json", install: npmInstall, run: `env NODE_PATH="$DEPS/node_modules" node proxy.js`},
	{name: "Sidekiq", folder: "sidekiq", pins: "jobs.rb", run: "ruby proxy.rb"}, // .ci/clients installs Debian's package
}

const celery = "Celery"

func pythonApp(name, file string) app {
	return app{name: name, folder: "python", pins: "requirements.txt", install: pipInstall, run: `"$DEPS/bin/python" -B ` + file}
}

// TestProxyApps keeps non-cluster applications working while their databases migrate and their owner is killed.
func TestProxyApps(t *testing.T) {
	var deps []string
	for _, a := range proxyApps {
		deps = append(deps, a.prepare(t))
	}
	c := chaos.Start(t, chaos.Plan{Server: ours(t), Primaries: 3, Replicas: 1, Timeout: 4 * time.Second, Synchronous: true, Proxy: true})
	proxy, victim := c.Shards[0].Primary(), c.Shards[1]
	var all []*appProcess
	var moving []slots.Slot
	for db, a := range proxyApps {
		all = append(all, a.start(t, deps[db], fmt.Sprintf("redis://%s/%d", proxy.ProxyAddr(), db)))
		if db > 0 {
			moving = append(moving, slots.OfDatabase(db))
		}
	}
	moving = append(moving, slots.Of([]byte(":1:counter"))) // which each round of the sharded Django uses
	for _, p := range all {
		p.awaitCount(t, "startup", &p.rounds, 1)
	}
	requested := map[*appProcess]int64{}
	request := func(p *appProcess) {
		_, err := io.WriteString(p.stdin, "\n")
		require.NoError(t, err, p.name)
		requested[p]++
	}
	requireProgress := func(after string) {
		for _, p := range all {
			request(p)
		}
		for _, p := range all {
			p.awaitCount(t, after, &p.rounds, 1+requested[p])
		}
		want := make([]int64, len(all))
		for i, p := range all {
			want[i] = p.stored.Load() + 2
		}
		for i, p := range all {
			p.awaitCount(t, after, &p.stored, want[i])
		}
	}
	reshard := func(to *chaos.Shard) {
		for _, slot := range moving {
			for _, p := range all {
				// Celery reopens all its connections when its subscriber is closed, and may drop a job that it has just popped.
				if p.name != celery && p.rounds.Load() > requested[p] {
					request(p)
				}
			}
			c.MigrateSlot(slot, to)
		}
		c.AwaitWhole()
		requireProgress("the migration to " + to.String())
	}

	reshard(victim)
	// Producers write during the crash, and workers block on empty queues. As with any Redis server, Celery and Sidekiq would
	// lose a job if the crash took the reply of their BRPOP.
	old := victim.Primary()
	old.Kill()
	victim.AwaitFailover(old)
	old.Restart()
	c.AwaitWhole()
	requireProgress("the failover")
	reshard(proxy.Shard)

	for _, p := range all {
		require.NoError(t, p.stdin.Close(), p.name)
	}
	for _, p := range all {
		await(t, p.name+" to exit", p.exited.Load)
		require.NoError(t, p.err, p.name)
		t.Logf("%s: %d rounds, %d acknowledged writes", p.name, p.rounds.Load(), p.stored.Load())
	}
}
