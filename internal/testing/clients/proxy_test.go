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

// proxyApp gets only the URL of a proxy. It does a round of work at the start and for each line of its standard input, checks
// the results and prints "round". All the time, it also stores a value, or a job in a queue without a worker, and prints
// "stored" when that is acknowledged. Before it exits at the end of its input, it has checked each such value or job.
type proxyApp struct {
	app
	shardedKey string // a key or shard channel that each round uses in database 0; "": it gets a pinned database
	twoProxies bool   // it gets a second URL, that of a replica
	pubSubOnly bool   // it stores nothing
}

var proxyApps = []proxyApp{
	{app: pythonApp("Django, sharded", "proxy_django.py"), shardedKey: ":1:counter"},
	{app: pythonApp("Django, pinned", "proxy_django.py")},
	{app: pythonApp(celery, "proxy_celery.py")},
	{app: pythonApp("RQ", "proxy_rq.py")},
	{app: nodeApp("BullMQ", "bullmq")},
	{app: app{name: "Sidekiq", folder: "sidekiq", pins: "jobs.rb", run: "ruby proxy.rb"}}, // .ci/clients installs Debian's package
	{app: nodeApp("bee-queue", "beequeue"), twoProxies: true},
	{app: rueidisApp("rueidis, sharded"), twoProxies: true, shardedKey: "rueidis"},
	{app: rueidisApp("rueidis, pinned"), twoProxies: true},
	{app: nodeApp("Socket.IO, sharded", "socketio"), twoProxies: true, pubSubOnly: true, shardedKey: "io0#/#"},
	{app: nodeApp("Socket.IO, pinned", "socketio"), twoProxies: true, pubSubOnly: true},
}

const celery = "Celery"

func pythonApp(name, file string) app {
	return app{name: name, folder: "python", pins: "requirements.txt", install: pipInstall, run: `"$DEPS/bin/python" -B ` + file}
}

func nodeApp(name, folder string) app {
	return app{name: name, folder: folder, pins: "package-lock.json", install: npmInstall, run: `env NODE_PATH="$DEPS/node_modules" node proxy.js`}
}

func rueidisApp(name string) app {
	return app{name: name, folder: "rueidis", pins: "go.sum", build: `go build -buildvcs=false -o "$DEPS/rueidis" .`, run: `"$DEPS/rueidis"`}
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
	for i, a := range proxyApps {
		db, slot := 0, slots.Of([]byte(a.shardedKey))
		if a.shardedKey == "" {
			db, slot = i, slots.OfDatabase(i)
		}
		urls := []string{fmt.Sprintf("redis://%s/%d", proxy.ProxyAddr(), db)}
		if a.twoProxies {
			urls = append(urls, fmt.Sprintf("redis://%s/%d", c.Shards[2].Replica().ProxyAddr(), db))
		}
		all = append(all, a.start(t, deps[i], urls...))
		moving = append(moving, slot)
	}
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
			if !proxyApps[i].pubSubOnly {
				p.awaitCount(t, after, &p.stored, want[i])
			}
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
	for i, p := range all {
		if proxyApps[i].pubSubOnly { // PUBSUB must not need the failed node
			request(p)
			p.awaitCount(t, "the crash", &p.rounds, 1+requested[p])
		}
	}
	old.Restart()
	c.AwaitWhole()
	requireProgress("the failover")
	reshard(proxy.Shard)

	finishProxyApps(t, all[1:])
	finishProxyApps(t, all[:1]) // it flushes database 0
}

func finishProxyApps(t *testing.T, all []*appProcess) {
	for _, p := range all {
		require.NoError(t, p.stdin.Close(), p.name)
	}
	for _, p := range all {
		await(t, p.name+" to exit", p.exited.Load)
		require.NoError(t, p.err, p.name)
		t.Logf("%s: %d rounds, %d acknowledged writes", p.name, p.rounds.Load(), p.stored.Load())
	}
}
