//go:build integration && !race

package mixed

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

const (
	nodeMiB         = 256
	carelessClients = 4
	neighborKeys    = 1000
	neighborValue   = 100_000
)

func passwordOf(name string) string { return name + "-0123456789abcdef" }

// tenancy is a setup of the careless tenant's cluster.
type tenancy struct {
	name, durability string
	placement        []string
	percent          int // of the Helm chart's container limit that it gives to maxmemory
}

var tenancies = []tenancy{
	{"pinned-async", "async", []string{"SLOT", "100", "maxmemory-policy", "allkeys-lru"}, 60},
	{"sharded-async", "async", []string{"SHARDED"}, 60},
	{"pinned-sync", "sync", []string{"SLOT", "100"}, 35},
	{"sharded-sync", "sync", []string{"SHARDED", "maxmemory-policy", "allkeys-lru"}, 35},
}

func TestCarelessTenant(t *testing.T) {
	testrun.Tier3(t)
	seed, total := settings(t)
	for i, setup := range tenancies {
		t.Run(setup.name, func(t *testing.T) {
			t.Log("seed", seed)
			setup.run(t, seed*4+uint64(i), max(total/4, 8*time.Second))
		})
	}
}

// BenchmarkCarelessTenant measures how long the neighbor waits during that test.
func BenchmarkCarelessTenant(b *testing.B) {
	seed, total := settings(b)
	for i, setup := range tenancies {
		b.Run(setup.name, func(b *testing.B) {
			waits, peakMiB := setup.run(b, seed*4+uint64(i), max(total/4, 8*time.Second))
			slices.Sort(waits)
			within, _ := slices.BinarySearch(waits, 100*time.Millisecond)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(len(waits)), "requests")
			b.ReportMetric(float64(len(waits)-within), "over-100ms")
			b.ReportMetric(waits[len(waits)*99/100].Seconds()*1000, "p99-ms")
			b.ReportMetric(waits[len(waits)-1].Seconds()*1000, "max-ms")
			b.ReportMetric(float64(peakMiB), "peak-MiB")
		})
	}
}

// tenantNodes are two primaries, and a replica of the first, which has the pinned tenants.
type tenantNodes struct {
	t       testing.TB
	servers []*testserver.Server
	admins  []testserver.Endpoint
	proxies []string
}

func (n *tenantNodes) login(addr, name string) *testserver.Conn {
	c, err := testserver.DialWithin(addr, patience)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { c.Close() })
	poll.Until(n.t, func() bool { return expect(c, "OK", "AUTH", passwordOf(name)) == nil }, "the login")
	return c
}

func expect(c *testserver.Conn, want string, args ...string) error {
	reply, err := c.Do(args...)
	if err != nil || reply.Str != want {
		return fmt.Errorf("%s: got %.200q and the error %v, instead of %.20q", args[0], reply.Str, err, want)
	}
	return nil
}

func (n *tenantNodes) info(node int, field string) string {
	reply, err := n.admins[node].Do("INFO", "default", "tenants")
	require.NoError(n.t, err)
	return infoField(reply.Str, field)
}

func (setup tenancy) start(t testing.TB) *tenantNodes {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	n := &tenantNodes{t: t}
	for range 3 {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		s := testserver.Start(t, bin, testserver.Options{Args: []string{
			"--cluster-enabled", "yes", "--cluster-durability", setup.durability, "--maxmemory", strconv.Itoa(nodeMiB << 20),
			"--proxy-port", strconv.Itoa(port), "--cluster-secret", "the-secret-of-a-cluster-with-tenants", "--repl-diskless-sync-delay", "0",
			"--requirepass", passwordOf("admin"), "--masterauth", passwordOf("admin"),
		}})
		n.servers, n.proxies = append(n.servers, s), append(n.proxies, "127.0.0.1:"+strconv.Itoa(port))
		n.admins = append(n.admins, testserver.Endpoint{Send: n.login(s.Addr, "admin").Do})
	}
	require.NoError(t, testserver.Form(testserver.Shards(2), n.admins...))
	require.NoError(t, testserver.Replicate(n.admins[2], n.admins[0]))
	for _, args := range [][]string{
		{"VOTERS", "SET", "3"},
		{"TENANT", "ADD", "neighbor", "PASSWORD", passwordOf("neighbor"), "SLOT", "201", "maxmemory", "128mb", "maxmemory-policy", "allkeys-lru"},
		append([]string{"TENANT", "ADD", "careless", "PASSWORD", passwordOf("careless"), "maxmemory", "64mb", "script-time-limit", "500"}, setup.placement...),
	} {
		poll.Until(t, func() bool {
			reply, err := n.admins[0].Do(append([]string{"CLUSTER"}, args...)...)
			return err == nil && !reply.IsError()
		}, args[0])
	}
	poll.Until(t, func() bool { return setup.durability == "async" || n.info(0, "in_sync_replicas") == "1" }, "the replica is in sync")
	return n
}

// run returns the neighbor's waits, and the largest resident size of a node.
func (setup tenancy) run(t testing.TB, seed uint64, duration time.Duration) (waits []time.Duration, peakMiB int) {
	n := setup.start(t)
	owner := n.login(n.proxies[0], "neighbor")
	for i := range neighborKeys {
		require.NoError(t, expect(owner, "OK", "SET", strconv.Itoa(i), filler()[:neighborValue]))
	}
	var neighbors []*neighbor
	for _, addr := range n.proxies {
		n.login(addr, "careless")
		neighbors = append(neighbors, &neighbor{name: addr, client: n.login(addr, "neighbor"), subscriber: n.login(addr, "neighbor")})
	}
	fullSyncs := n.info(0, "sync_full")

	ctx, cancel := context.WithTimeout(t.Context(), duration)
	defer cancel()
	var clients sync.WaitGroup
	var acts atomic.Int64
	for i := range uint64(carelessClients) {
		c := &careless{generator: newGenerator(target{cluster: true}, seed, i), proxies: n.proxies}
		c.enlarge = c.largeWord
		clients.Go(func() { acts.Add(int64(c.run(ctx))) })
	}
	for _, b := range neighbors {
		clients.Go(func() { assert.NoError(t, b.run(ctx)) })
	}
	clients.Wait()

	assert.NoError(t, expect(owner, strconv.Itoa(neighborKeys+len(neighbors)), "DBSIZE"))
	assert.Equal(t, fullSyncs, n.info(0, "sync_full"), "the replica was disconnected")
	for i, role := range []string{"master", "master", "slave"} {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.servers[i].PID()))
		require.NoError(t, err)
		_, rest, _ := strings.Cut(string(status), "VmHWM:")
		var kib int
		_, err = fmt.Sscan(rest, &kib)
		require.NoError(t, err)
		peakMiB = max(peakMiB, kib>>10)
		assert.LessOrEqual(t, kib>>10, nodeMiB*100/setup.percent, "the resident MiB of node %d", i)
		assert.Equal(t, role, n.info(i, "role"))
		_, counters, _ := strings.Cut(n.info(i, "tenant_careless"), ",commands=")
		t.Logf("node %d: %d MiB after %d acts; commands=%s", i, kib>>10, acts.Load(), counters)
		waits = append(waits, neighbors[i].waits...)
	}
	return waits, peakMiB
}

// neighbor is an application of the other tenant.
type neighbor struct {
	name               string
	client, subscriber *testserver.Conn
	waits              []time.Duration
}

func (b *neighbor) run(ctx context.Context) error {
	if _, err := b.subscriber.Do("SUBSCRIBE", b.name); err != nil {
		return err
	}
	for i := 0; i == 0 || ctx.Err() == nil; i++ {
		key, value := strconv.Itoa(i%neighborKeys), filler()[:neighborValue]
		for _, step := range [][]string{ // the reply, and the command
			{strconv.Itoa(3*i + 1), "INCR", b.name},
			{"OK", "MULTI"}, {"QUEUED", "INCR", b.name}, {"", "EXEC"},
			{strconv.Itoa(3*i + 3), "EVAL", "return redis.call('INCR', KEYS[1])", "1", b.name},
			{value, "GET", key}, {"OK", "SET", key, value}, {"1", "PUBLISH", b.name, key},
		} {
			began := time.Now()
			if err := expect(b.client, step[0], step[1:]...); err != nil {
				return err
			}
			b.waits = append(b.waits, time.Since(began))
			time.Sleep(5 * time.Millisecond) // sets the rate
		}
		message, err := b.subscriber.Receive()
		if err != nil || len(message.Elems) != 3 || message.Elems[2].Str != key {
			return fmt.Errorf("the subscriber got %v and the error %v, instead of %s", message, err, key)
		}
	}
	return nil
}
