//go:build clients

package clients

import (
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/chaos"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// appTag is the hash tag of every application's data, so that one failover or slot migration affects all of them.
const appTag = "{apps}"

var apps = []app{
	redisPyLock,
	{name: "Celery", folder: "python", pins: "requirements.txt", install: pipInstall, run: `"$DEPS/bin/python" -B tasks.py`},
	{
		name: "BullMQ", folder: "bullmq", pins: "package-lock.json", cluster: true,
		install: npmInstall,
		run:     `env NODE_PATH="$DEPS/node_modules" node jobs.js`,
	},
	asynq,
	redisson,
}

// Given a URL, these follow the protocol of proxyApp.
var (
	redisPyLock = app{name: "redis-py Lock", folder: "python", pins: "requirements.txt", install: pipInstall, run: `"$DEPS/bin/python" lock.py`, cluster: true}
	asynq       = app{name: "asynq", folder: "asynq", pins: "go.sum", build: `go build -buildvcs=false -o "$DEPS/asynq" .`, run: `"$DEPS/asynq"`, cluster: true}
	redisson    = app{
		name: "Redisson", folder: "redisson", pins: "pom.xml", cluster: true,
		install: mavenInstall,
		run:     `java -XX:TieredStopAtLevel=1 -cp "$DEPS/*" RedissonRounds.java`,
	}
)

const mavenInstall = `mvn -q -B validate dependency:copy-dependencies -DoutputDirectory="$DEPS"`

const npmInstall = `cp package*.json "$DEPS" && npm ci --no-audit --ignore-scripts --prefix "$DEPS"`

const (
	pipInstall      = `python3 -m venv "$DEPS" && ` + pipRequirements
	pipRequirements = `"$DEPS/bin/pip" install --quiet -r requirements.txt`
)

// TestAppsStandalone runs each application on one node.
func TestAppsStandalone(t *testing.T) {
	testrun.Tier3(t)
	for _, a := range apps {
		t.Run(a.name, func(t *testing.T) {
			deps := a.prepare(t) // Applications share directories, so only one may install at a time.
			t.Parallel()
			node := testserver.Start(t, ours(t), testserver.Options{})
			p := a.start(t, deps, node.Addr)
			awaitRounds(t, "startup", p)
			p.finish(t)

			stats, err := node.Do("INFO", "commandstats")
			require.NoError(t, err)
			require.Contains(t, stats.Str, "cmdstat_eval", "the application ran no script")
		})
	}
}

// TestAppsCluster keeps the applications working while their primary is killed and their slot migrates through every shard.
func TestAppsCluster(t *testing.T) {
	testrun.Tier3(t)
	deps := map[app]string{}
	for _, a := range apps {
		if a.cluster {
			deps[a] = a.prepare(t)
		}
	}
	// The node timeout is long enough that the applications' CPU load causes no second failover, which could lose writes.
	c := chaos.Start(t, chaos.Plan{Server: ours(t), Primaries: 3, Replicas: 1, Timeout: 4 * time.Second})
	var addrs []string
	for _, n := range c.Nodes {
		addrs = append(addrs, n.Addr)
	}
	var all []*appProcess
	for _, a := range slices.Backward(apps) { // the JVM first, as it starts slowly beside the others
		if a.cluster {
			p := a.start(t, deps[a], addrs...)
			awaitRounds(t, "startup", p)
			all = append(all, p)
		}
	}

	old := c.Owner(appTag)
	killWithoutLoss(t, old)
	promoted := old.Shard.AwaitFailover(old)
	old.Restart()
	c.AwaitWhole()
	awaitRounds(t, "the failover", all...)

	var targets []*chaos.Node
	for _, s := range c.Shards {
		if s != old.Shard {
			targets = append(targets, s.Primary())
		}
	}
	for _, to := range append(targets, promoted) {
		migrateAppSlot(t, c, to)
		awaitRounds(t, "the slot migration to "+to.Name, all...)
	}
	for _, p := range all {
		p.finish(t)
	}
}

// killWithoutLoss kills a primary with commands in flight, but only once its replica has every acknowledged write. Replication
// is asynchronous, so without that the applications could not insist on exact results.
func killWithoutLoss(t *testing.T, primary *chaos.Node) {
	field := regexp.MustCompile(`master_repl_offset:\d+`)
	offset := func(n *chaos.Node) string { return field.FindString(n.Do("INFO", "replication").Str) }
	replica := primary.Shard.Replica()
	primary.Do("CLIENT", "PAUSE", "600000", "WRITE")
	poll.Until(t, func() bool { return offset(replica) == offset(primary) }, "the replica to catch up")
	awaitRepliesRead(t, primary)
	primary.Kill()
}

// awaitRepliesRead waits until each client has read what the node sent before the call. If ioredis fails to write to a
// killed server, it discards its unread replies and repeats their commands.
func awaitRepliesRead(t *testing.T, n *chaos.Node) {
	n.Do("CLIENT", "LIST") // It visits every event loop, so earlier replies have been sent.
	port := netip.MustParseAddrPort(n.Addr).Port()
	waiting := socketsWithInput(t, port)
	poll.Until(t, func() bool {
		now := socketsWithInput(t, port)
		waiting = slices.DeleteFunc(waiting, func(addr string) bool { return !slices.Contains(now, addr) })
		return len(waiting) == 0
	}, "the clients to read their replies")
}

// socketsWithInput returns the local addresses of the established IPv4 connections to a port that have unread input.
func socketsWithInput(t *testing.T, port uint16) (addrs []string) {
	table, err := os.ReadFile("/proc/net/tcp")
	require.NoError(t, err)
	// The columns are the local address, the remote address, the state, and the lengths of both queues.
	row := regexp.MustCompile(fmt.Sprintf(`(\S+) \w+:%04X 01 \w+:0*[1-9A-F]`, port))
	for _, match := range row.FindAllStringSubmatch(string(table), -1) {
		addrs = append(addrs, match[1])
	}
	return addrs
}

// migrateAppSlot uses atomic slot migration. Migration key by key is unsafe for scripts that build key names, as those of BullMQ
// and asynq do: such a script fails halfway when it reaches a key that the node does not have.
func migrateAppSlot(t *testing.T, c *chaos.Cluster, to *chaos.Node) {
	slot := strconv.Itoa(int(slots.Of([]byte(appTag))))
	c.Owner(appTag).Do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", to.Do("CLUSTER", "MYID").Str)
	poll.Until(t, func() bool { return c.Owner(appTag) == to }, "the slot to migrate to "+to.Name)
	c.AwaitWhole()
}
