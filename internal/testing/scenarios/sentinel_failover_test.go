//go:build oracle

package scenarios

import (
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestSentinelMixedQuorum needs the agreement and the vote of both kinds of sentinel for a failover.
func TestSentinelMixedQuorum(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		nodes     string
		sentinels []string // the leader is first
	}{
		{testedSentinel, []string{testedSentinel, specSentinel, "valkey"}},
		{testedSentinel, []string{specSentinel, testedSentinel, testedSentinel}},
		{specSentinel, []string{testedSentinel, specSentinel, "redis8"}},
		{specSentinel, []string{specSentinel, testedSentinel, testedSentinel}},
		{"valkey", []string{"valkey", testedSentinel, testedSentinel}},
	} {
		t.Run(c.sentinels[0]+" leads over "+c.nodes, func(t *testing.T) {
			t.Parallel()
			g := startGroup(t, c.nodes, 2)
			leader := g.monitor(c.sentinels)
			g.primary.do("SET", "before", "1")
			// Hello messages are replicated too. A replica that has more of them than the promoted one needs a full resynchronization.
			g.primary.do("CLIENT", "PAUSE", longTime, "WRITE")
			for _, r := range g.replicas {
				r.until("offset of the primary", func() bool { return r.info("slave_repl_offset") == g.primary.info("master_repl_offset") })
			}
			g.killPrimary()
			promoted := g.replicas[0]
			g.awaitPrimary(promoted)
			assert.Contains(t, leader.Log(), "+elected-leader")
			for _, s := range g.sentinels[1:] {
				assert.Contains(t, s.Log(), "+vote-for-leader "+leader.id())
				assert.Contains(t, s.Log(), "+config-update-from")
				assert.Equal(t, leader.primary()["config-epoch"], s.primary()["config-epoch"])
			}
			assert.Equal(t, "0", promoted.info("sync_full"))

			promoted.do("SET", "after", "2")
			require.NoError(t, g.primary.Restart())
			g.primary.awaitReplicaOf(promoted)
			assert.Equal(t, []string{"1", "2"}, []string{g.primary.text("GET", "before"), g.primary.text("GET", "after")})
		})
	}
}

// TestSentinelFailoverEvents compares the events of the leader and of an observer, as published and as logged.
func TestSentinelFailoverEvents(t *testing.T) {
	t.Parallel()
	want := failoverEvents(t, specSentinel)
	require.Contains(t, want["leader published"], "+failover-end master mymaster 127.0.0.1 OLD")
	for source, got := range failoverEvents(t, testedSentinel) {
		assert.Equal(t, strings.Join(want[source], "\n"), strings.Join(got, "\n"), source)
	}
}

func failoverEvents(t *testing.T, kind string) map[string][]string {
	g := startGroup(t, specSentinel, 2)
	leader := g.monitor([]string{kind, kind})
	observer := g.sentinels[1]
	sources := map[string]func() []string{
		"leader published": leader.subscribe(), "leader logged": leader.loggedEvents,
		"observer published": observer.subscribe(), "observer logged": observer.loggedEvents,
	}
	g.killPrimary()
	g.awaitPrimary(g.replicas[0])

	names := strings.NewReplacer(leader.id(), "LEADER-ID", observer.id(), "OBSERVER-ID", leader.port(), "LEADER", observer.port(), "OBSERVER",
		g.primary.port(), "OLD", g.replicas[0].port(), "NEW", g.replicas[1].port(), "OTHER")
	// What depends on timing: a stall can make any instance look down and abort an attempt, and ODOWN expires.
	incidental := regexp.MustCompile(`[+-]sdown (slave|sentinel)|-odown|\+set |role-change`)
	epoch := regexp.MustCompile(`((new-epoch|vote-for-leader \S+) )\d+`)
	result := map[string][]string{}
	for source, received := range sources {
		var events []string
		leader.until("+slave events after +switch-master: "+source, func() bool {
			events = received()
			_, after, _ := strings.Cut(strings.Join(events, "\n"), "+switch-master")
			return strings.Count(after, "+slave ") >= 2
		})
		events = slices.DeleteFunc(events, incidental.MatchString)
		first := func(name string) int {
			at := slices.IndexFunc(events, func(e string) bool { return strings.Contains(e, name) })
			require.GreaterOrEqual(t, at, 0, "no %s in %s: %q", name, source, events)
			return at
		}
		end, attempt := first("+switch-master")+3, 0
		for i, e := range events[:end] {
			events[i] = epoch.ReplaceAllString(names.Replace(e), "${1}N")
			if strings.Contains(e, "+new-epoch") {
				attempt = i
			}
		}
		slices.Sort(events[end-2 : end]) // Redis adds the replicas in the order of a hash table
		result[source] = append(result[source], events[first("+sdown master")])
		if strings.HasPrefix(source, "leader") {
			result[source] = append(result[source], events[first("+odown master")])
		}
		result[source] = append(result[source], slices.DeleteFunc(events[attempt:end], func(e string) bool { return strings.Contains(e, "down master") })...)
	}
	return result
}

func TestSentinelCoordinatedFailoverLosesNoWrite(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		failOverUnderWrites(t, kind, "COORDINATED")
	})
}

func TestSentinelPlainFailoverLosesNoWrite(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) { failOverUnderWrites(t, kind) })
}

// failOverUnderWrites increments counters on whichever node accepts writes. Each reply must be the previous
// one plus 1; only a lost connection leaves the outcome of an increment unknown.
func failOverUnderWrites(t *testing.T, kind string, options ...string) {
	g := startGroup(t, kind, 2)
	leader := g.monitor([]string{ours, ours, specSentinel})
	nodes := append([]*node{g.primary}, g.replicas...)
	var stop atomic.Bool
	var writers sync.WaitGroup
	halt := func() { stop.Store(true); writers.Wait() }
	defer halt()
	var acknowledged [3]atomic.Int64
	for i := range acknowledged {
		writers.Go(func() { incrementOnAnyPrimary(t, nodes, "counter"+strconv.Itoa(i), &acknowledged[i], &stop) })
	}
	awaitWrites := func() {
		for i := range acknowledged {
			from := acknowledged[i].Load()
			leader.until("acknowledged writes", func() bool { return t.Failed() || acknowledged[i].Load() > from+20 })
		}
	}
	awaitWrites()
	leader.failover(options...)
	promoted := g.replicas[0]
	g.awaitPrimary(promoted)
	g.primary.awaitReplicaOf(promoted)
	awaitWrites()
	halt()
	for i := range acknowledged {
		assert.GreaterOrEqual(t, promoted.number("GET", "counter"+strconv.Itoa(i)), acknowledged[i].Load())
	}
	assert.Equal(t, "0", promoted.info("sync_full"))
	assert.NotContains(t, leader.Log(), "without a pause of writes")
}

// TestSentinelPlainFailoverWaitsForReplica keeps the replica from applying a write until the failover has begun.
func TestSentinelPlainFailoverWaitsForReplica(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		g := startGroup(t, kind, 1)
		replica, s := g.replicas[0], g.monitor([]string{ours})
		g.primary.do("SET", "k", "old")
		replica.until("the key", func() bool { return replica.text("GET", "k") == "old" })
		replica.do("CLIENT", "PAUSE", longTime, "WRITE")
		g.primary.do("SET", "k", "new")
		s.do("SENTINEL", "FAILOVER", groupName)
		s.logs("+failover-state-wait-promotion")
		replica.do("CLIENT", "UNPAUSE")
		g.awaitPrimary(replica)
		g.primary.awaitReplicaOf(replica)
		assert.Equal(t, "new", replica.text("GET", "k"))
	})
}

func TestSentinelPlainFailoverWithoutHandover(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		g := startGroup(t, kind, 1)
		g.primary.do("ACL", "SETUSER", "default", "-failover")
		s := g.monitor([]string{ours})
		s.failover()
		g.awaitPrimary(g.replicas[0])
		g.primary.awaitReplicaOf(g.replicas[0])
		assert.Contains(t, s.Log(), "without a pause of writes, because the primary has refused FAILOVER")
	})
}

func TestSentinelCoordinatedFailoverNeedsPermission(t *testing.T) {
	inParallel(t, []string{ours, specSentinel}, func(t *testing.T, kind string) {
		g := startGroup(t, kind, 1, "--replica-announce-ip", "localhost")
		g.primary.do("ACL", "SETUSER", "default", "-failover")
		s := g.monitor([]string{ours}, "sentinel resolve-hostnames yes")
		s.until("refused FAILOVER", func() bool {
			s.text("SENTINEL", "FAILOVER", groupName, "COORDINATED")
			return strings.Contains(s.Log(), "NOPERM")
		})
		s.logs("-failover-abort")
		g.primary.do("SET", "k", "v")
		assert.Equal(t, "slave", g.replicas[0].info("role"))

		g.primary.do("ACL", "SETUSER", "default", "+failover")
		s.failover("COORDINATED")
		g.primary.awaitReplicaOf(g.replicas[0])
		assert.Equal(t, "v", g.replicas[0].text("GET", "k"))
	})
}

func incrementOnAnyPrimary(t *testing.T, nodes []*node, key string, acknowledged *atomic.Int64, stop *atomic.Bool) {
	unknown := int64(0)
	for turn := 0; !stop.Load(); turn++ {
		c, err := nodes[turn%len(nodes)].dial()
		for err == nil && !stop.Load() {
			v, err := c.Do("INCR", key)
			if err != nil {
				unknown++
			}
			if err != nil || v.IsError() {
				break
			}
			n, _ := strconv.ParseInt(v.Str, 10, 64)
			if last := acknowledged.Load(); n <= last || n > last+1+unknown {
				t.Errorf("INCR %s returned %d after %d", key, n, last)
				stop.Store(true)
			}
			acknowledged.Store(n)
			unknown = 0
		}
		if err == nil {
			c.Close()
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func TestSentinelParallelSyncs(t *testing.T) {
	inParallel(t, []string{"1", "2"}, func(t *testing.T, limit string) {
		g := startGroup(t, testedSentinel, 4)
		s := g.monitorAlone("sentinel parallel-syncs mymaster " + limit)
		s.set("failover-timeout", longTime)
		s.do("SENTINEL", "DEBUG", "slave-reconf-timeout", longTime)
		s.failover()
		g.awaitPrimary(g.replicas[0])
		syncing, most := 0, 0
		for _, event := range s.loggedEvents() {
			syncing += strings.Count(event, "+slave-reconf-sent ") - strings.Count(event, "+slave-reconf-done ")
			most = max(most, syncing)
		}
		assert.Equal(t, limit, strconv.Itoa(most))
		assert.Zero(t, syncing)
	})
}

func TestSentinelReplicaPriority(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 3)
	g.replicas[0].do("CONFIG", "SET", "replica-priority", "0")
	s := g.monitorAlone()
	assert.Equal(t, "NOGOODSLAVE No suitable replica to promote", s.text("SENTINEL", "FAILOVER", groupName))

	// A replica that is not announced is hidden from clients, but it can be promoted.
	g.replicas[1].do("CONFIG", "SET", "replica-priority", "7")
	g.replicas[2].do("CONFIG", "SET", "replica-priority", "3", "replica-announced", "no")
	s.until("new priorities", func() bool {
		replicas := s.instances("REPLICAS")
		return len(replicas) == 2 && replicas[g.replicas[1].port()]["slave-priority"] == "7"
	})
	s.failover()
	g.awaitPrimary(g.replicas[2])
}

// TestSentinelRenamedCommands fails over nodes that know SLAVEOF only under another name.
func TestSentinelRenamedCommands(t *testing.T) {
	t.Parallel()
	g := startGroup(t, specSentinel, 1, "--rename-command", "SLAVEOF", "hidden-slaveof", "--rename-command", "REPLICAOF", "",
		"--rename-command", "CONFIG", "hidden-config")
	g.monitorAlone("sentinel rename-command mymaster slaveof hidden-slaveof", "sentinel rename-command mymaster CONFIG hidden-config").failover()
	g.awaitPrimary(g.replicas[0])
	g.primary.awaitReplicaOf(g.replicas[0])
}

// TestSentinelRefusedPromotionKeepsClients denies the sentinel both FAILOVER and SLAVEOF.
func TestSentinelRefusedPromotionKeepsClients(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 1)
	g.primary.do("ACL", "SETUSER", "default", "-failover")
	g.replicas[0].do("ACL", "SETUSER", "default", "-slaveof")
	s := g.monitorAlone()
	client := g.replicas[0].conn()
	s.set("failover-timeout", "1000")
	s.until("aborted failover", func() bool {
		s.text("SENTINEL", "FAILOVER", groupName)
		return strings.Contains(s.Log(), "-failover-abort-slave-timeout")
	})
	_, err := client.Do("PING")
	assert.NoError(t, err)
	assert.Equal(t, g.primary.port(), s.primary()["port"])
}

// TestSentinelWithoutConfigCommand fails over nodes that refuse a part of the transaction that changes their role. Redis cannot.
func TestSentinelWithoutConfigCommand(t *testing.T) {
	t.Parallel()
	g := startGroup(t, specSentinel, 1, "--rename-command", "CONFIG", "")
	s := g.monitor([]string{ours})
	client := g.replicas[0].conn()
	s.failover()
	g.awaitPrimary(g.replicas[0])
	s.until("disconnected client", func() bool { _, err := client.Do("PING"); return err != nil })
}

// TestSentinelTwoPrimariesFailTogether has each kind of sentinel lead one failover and vote in the other.
func TestSentinelTwoPrimariesFailTogether(t *testing.T) {
	t.Parallel()
	g, second := startGroup(t, testedSentinel, 1), startGroup(t, specSentinel, 1)
	g.monitor([]string{testedSentinel, specSentinel})
	for i, s := range g.sentinels {
		s.do("SENTINEL", "MONITOR", "second", "127.0.0.1", second.primary.port(), strconv.Itoa(3-i))
		s.do("SENTINEL", "SET", "second", "failover-timeout", "3000")
		s.set("failover-timeout", "3000")
	}
	for _, s := range g.sentinels {
		s.until("shared link and known replica", func() bool {
			return strings.Contains(s.do("SENTINEL", "SENTINELS", "second").String(), `"link-refcount" $"2"`) &&
				strings.Contains(s.do("SENTINEL", "REPLICAS", "second").String(), `"master-link-status" $"ok"`)
		})
	}
	second.primary.Crash()
	g.killPrimary()
	for _, s := range g.sentinels {
		s.do("SENTINEL", "SET", "second", "down-after-milliseconds", "1000")
	}
	g.awaitPrimary(g.replicas[0])
	for _, s := range g.sentinels {
		s.logs("+switch-master second 127.0.0.1 " + second.primary.port() + " 127.0.0.1 " + second.replicas[0].port())
	}
}

func TestSentinelCorrectsReplicaOfAnotherPrimary(t *testing.T) {
	t.Parallel()
	g := startGroup(t, testedSentinel, 1)
	s := g.monitorAlone()
	s.set("failover-timeout", "500")
	g.replicas[0].do("REPLICAOF", "127.0.0.1", start(t, g.primary.Binary).port())
	s.logs("+fix-slave-config slave " + g.replicas[0].Addr)
	g.replicas[0].awaitReplicaOf(g.primary)
}

// TestSentinelPrimaryReboot restarts a primary that then loads its data slowly. Its -LOADING replies count as signs of life, so only
// master-reboot-down-after-period can cause the failover.
func TestSentinelPrimaryReboot(t *testing.T) {
	t.Parallel()
	g := startGroup(t, specSentinel, 1, "--rdbcompression", "no")
	g.primary.do("SET", "replicated", "1") // DEBUG POPULATE is not, and an empty replica is not promoted
	g.replicas[0].until("the key", func() bool { return g.replicas[0].text("GET", "replicated") == "1" })
	g.primary.do("DEBUG", "POPULATE", "20000", "key", "1024")
	g.primary.await("rdb_bgsave_in_progress", "0")
	g.primary.save()
	s := g.monitorAlone("sentinel master-reboot-down-after-period mymaster 100")
	g.primary.Crash()
	slow := exec.Command(g.primary.Binary.Path, "--port", g.primary.port(), "--bind", "127.0.0.1", "--dir", g.primary.Dir, "--save", "",
		"--key-load-delay", "10000", "--loading-process-events-interval-bytes", "1024")
	require.NoError(t, slow.Start())
	defer func() { _, _ = slow.Process.Kill(), slow.Wait() }()
	s.logs("+reboot master mymaster")
	g.awaitPrimary(g.replicas[0])
}
