//go:build clients

package clients

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"clusternode/internal/testing/chaos"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// proxyApp gets only the URL of a proxy. It does a round of work at the start and for each line of its standard input, checks
// the results and prints "round". All the time, it also stores a value, or a job in a queue without a worker, and prints
// "stored" when that is acknowledged. Before it exits at the end of its input, it has checked each such value or job.
type proxyApp struct {
	app
	tenant     string // the name of its tenant; "": it logs in as the default user
	shardedKey string // a key or shard channel that each round uses in database 0; "": its database or tenant is pinned
	twoURLs    bool   // the second one is that of a replica, or the tenant's URL again
	roundsOnly bool   // it stores nothing
	pubSubOnly bool   // it must work while a node is down
	pauses     bool   // it does no round while its slot migrates
}

var proxyApps = []proxyApp{
	{app: pythonApp("Django, sharded", "proxy_django.py"), shardedKey: ":1:counter"},
	{app: pythonApp("Django, pinned", "proxy_django.py")},
	// Celery reopens all its connections when its subscriber is closed, and may drop a job that it has just popped.
	{app: celery, pauses: true},
	{app: pythonApp("RQ", "proxy_rq.py")},
	{app: nodeApp("BullMQ", "bullmq")},
	{app: sidekiq},
	{app: nodeApp("bee-queue", "beequeue"), twoURLs: true},
	{app: rueidisApp("rueidis, sharded"), twoURLs: true, shardedKey: "rueidis"},
	{app: rueidisApp("rueidis, pinned"), twoURLs: true},
	{app: nodeApp("Socket.IO, sharded", "socketio"), twoURLs: true, roundsOnly: true, pubSubOnly: true, shardedKey: "io0#/#"},
	{app: nodeApp("Socket.IO, pinned", "socketio"), twoURLs: true, roundsOnly: true, pubSubOnly: true},

	{tenant: "celery-1", app: celery, pauses: true},
	{tenant: "celery-2", app: celery, pauses: true},
	{tenant: "django", app: pythonApp("Django", "proxy_django.py")},
	{tenant: "rq", app: pythonApp("RQ", "proxy_rq.py")},
	{tenant: "bullmq", app: nodeApp("BullMQ", "bullmq")},
	{tenant: "sidekiq", app: sidekiq},
	{tenant: "bee-queue", app: nodeApp("bee-queue", "beequeue"), twoURLs: true},
	{tenant: "rueidis", app: rueidisApp("rueidis"), twoURLs: true},
	{tenant: "socketio", app: nodeApp("Socket.IO", "socketio"), twoURLs: true, roundsOnly: true, pubSubOnly: true},
	{tenant: "sessions", app: springSession},
	{tenant: "cache", app: pythonApp("redis-py's cache", "proxy_cache.py")},
	{tenant: "sharded-cache", app: pythonApp("redis-py's cache", "proxy_cache.py"), shardedKey: "cache"},
	{tenant: "lock", app: redisPyLock, roundsOnly: true},
	{tenant: "asynq", app: asynq, roundsOnly: true},
	{tenant: "redisson", app: redisson, roundsOnly: true},
}

var (
	celery        = pythonApp("Celery", "proxy_celery.py")
	sidekiq       = app{name: "Sidekiq", folder: "sidekiq", pins: "jobs.rb", run: "ruby proxy.rb"} // .ci/clients installs Debian's package
	springSession = app{
		name: "Spring Session", folder: "spring", pins: "pom.xml", install: mavenInstall,
		run: `java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$DEPS/*" Sessions.java`,
	}
)

func pythonApp(name, file string) app {
	return app{name: name, folder: "python", pins: "requirements.txt", install: pipInstall, run: `"$DEPS/bin/python" -B ` + file}
}

func nodeApp(name, folder string) app {
	return app{name: name, folder: folder, pins: "package-lock.json", install: npmInstall, run: `env NODE_PATH="$DEPS/node_modules" node proxy.js`}
}

func rueidisApp(name string) app {
	return app{name: name, folder: "rueidis", pins: "go.sum", build: `go build -buildvcs=false -o "$DEPS/rueidis" .`, run: `"$DEPS/rueidis"`}
}

// TestProxyApps keeps non-cluster applications working, in databases and in tenants, while their slots migrate, their owner
// is killed and the cluster gets another shard.
func TestProxyApps(t *testing.T) {
	testrun.Tier3(t)
	var deps []string
	for _, a := range proxyApps {
		deps = append(deps, a.prepare(t))
	}
	c := chaos.Start(t, chaos.Plan{
		Server: ours(t), Primaries: 3, Replicas: 1, Timeout: 4 * time.Second, Synchronous: true, Proxy: true, Voters: 3, Tenants: true,
		Args: []string{"--proxy-split-writes", "yes"}, // for Django's delete_many in database 0
	})
	var all proxyRuns
	for i, a := range proxyApps {
		all = append(all, a.provision(c, i))
	}
	// Only a few start at a time, to limit the CPU load. The JVMs come first, as they start slowly beside the others.
	for i, r := range slices.Backward(all) {
		r.appProcess = r.app.start(t, deps[i], r.urls...)
		if ahead := i + 6; ahead < len(all) {
			all[ahead].awaitRequested(t, "startup")
		}
	}
	for _, r := range all {
		r.awaitRequested(t, "startup")
	}
	migrate := func(databases, tenants *chaos.Shard) {
		for _, r := range all {
			to := databases
			if r.app.tenant != "" {
				to = tenants
			}
			proxyRuns{r}.workDuring(10*time.Millisecond, func() { c.MigrateSlot(r.slot, to) })
		}
		c.AwaitWhole()
	}

	victim := c.Shards[1]
	migrate(victim, victim)
	all.requireProgress(t, "the migration")

	// Producers write during the crash, and workers block on empty queues. As with any Redis server, Celery and Sidekiq would
	// lose a job if the crash took the reply of their BRPOP.
	old := victim.Primary()
	old.Kill()
	victim.AwaitFailover(old)
	for _, r := range all {
		if r.app.pubSubOnly { // PUBSUB must not need the failed node
			r.request()
			r.awaitRequested(t, "the crash")
		}
	}
	old.Restart()
	c.AwaitWhole()
	all.requireProgress(t, "the failover")

	var added *chaos.Shard
	all.workDuring(time.Second, func() { added = c.ScaleOut() })
	migrate(c.Shards[0], added) // the node of the proxy, and one that is newer than the tenants
	all.requireProgress(t, "the scale-out")

	all[1:].finish(t)
	all[:1].finish(t) // it flushes database 0
}

// provision gives the application its tenant, database 0 or the pinned database db. Its first URL names the first node.
func (a proxyApp) provision(c *chaos.Cluster, db int) *proxyRun {
	r := &proxyRun{app: a}
	if a.tenant != "" {
		var options []string
		if a.shardedKey != "" {
			options = []string{"--sharded"}
		}
		tenant := c.AddTenant(a.tenant, options...)
		r.app.name += " in tenant " + a.tenant
		r.slot, r.urls = tenant.Slot(a.shardedKey), []string{tenant.URL, tenant.URL}
	} else {
		r.slot = slots.OfDatabase(db)
		if a.shardedKey != "" {
			db, r.slot = 0, slots.Of([]byte(a.shardedKey))
		}
		for _, n := range []*chaos.Node{c.Nodes[0], c.Shards[2].Replica()} {
			r.urls = append(r.urls, fmt.Sprintf("redis://default:%s@%s/%d", chaos.Password, n.ProxyAddr(), db))
		}
	}
	if !a.twoURLs {
		r.urls = r.urls[:1]
	}
	return r
}
