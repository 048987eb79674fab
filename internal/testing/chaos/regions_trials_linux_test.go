//go:build oracle

package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/bench/load"
	"clusternode/internal/testing/testserver"
)

// The measurements of a standby region. They run only with $TRIALS.

const (
	regionWrites = 10_000 // per second
	valueBytes   = 100
	regionOutage = time.Minute
)

// regionTrialArgs give the backlog room for regionOutage.
var regionTrialArgs = []string{"--repl-backlog-size", "128mb"}

// latencyVariant is a shard whose write latency is compared with that of the first variant.
type latencyVariant struct {
	name               string
	replicas, standbys int
	cut                bool
}

var latencyVariants = []latencyVariant{
	{name: "One local replica", replicas: 1},
	{name: "The same again", replicas: 1},
	{name: "Two local replicas", replicas: 2},
	{name: "One local replica and a standby", replicas: 1, standbys: 1},
	{name: "The same with the link cut", replicas: 1, standbys: 1, cut: true},
}

// TestRegionCostLatency prints the latency of SET with and without a standby. The variants take turns, in 10 * $TRIALS rounds.
func TestRegionCostLatency(t *testing.T) {
	rounds := 10 * sharedTrials(t)
	redis, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	fmt.Println("\n| Server | Replicas | p50 (µs) | p99 (µs) | p99 ratio | Quartiles of the ratio |\n| --- | --- | ---: | ---: | ---: | ---: |")
	for _, mode := range []string{"async", "sync"} {
		t.Run(mode, func(t *testing.T) {
			plan := Plan{Server: server(t), Voters: 3, Witnesses: 1, Synchronous: mode == "sync"}
			compareLatency(t, "`"+mode+"`", plan, latencyVariants, rounds)
		})
	}
	t.Run("redis", func(t *testing.T) {
		compareLatency(t, "Redis 7.2", Plan{Server: redis}, []latencyVariant{latencyVariants[0], latencyVariants[3]}, rounds)
	})
}

// compareLatency starts a cluster of one shard for each variant, and prints the medians of their turns.
func compareLatency(t *testing.T, label string, p Plan, variants []latencyVariant, rounds int) {
	const turn = 400 * time.Millisecond
	p.Primaries, p.Timeout, p.Apart, p.Args = 1, 5*time.Second, true, regionTrialArgs
	var sessions []*load.Session
	for _, v := range variants {
		p.Replicas, p.Standbys = v.replicas, v.standbys
		c := Start(t, p)
		s, err := load.Open(load.Plan{
			Addr: c.Shards[0].Primary().Addr, Conns: 50, Pipeline: 1, Rate: regionWrites,
			Fill: load.NewCommand(1000, false, "SET", "KEY", strings.Repeat("x", valueBytes)),
		})
		require.NoError(t, err)
		defer s.Close()
		require.NoError(t, s.Warm(turn/2))
		if v.cut {
			c.cutRegions()
		}
		sessions = append(sessions, s)
	}
	p50, p99, ratios := make([][]float64, len(variants)), make([][]float64, len(variants)), make([][]float64, len(variants))
	for round := range rounds {
		for k := range variants {
			i := (k + round) % len(variants)
			sessions[i].Reset()
			r, err := sessions[i].Run(turn)
			require.NoError(t, err, variants[i].name)
			p50[i] = append(p50[i], r.Latency.Quantile(0.5).Seconds()*1e6)
			p99[i] = append(p99[i], r.Latency.Quantile(0.99).Seconds()*1e6)
			time.Sleep(regionRoundTrip) // A standby must not work during the next variant's turn.
		}
		for i := range variants {
			ratios[i] = append(ratios[i], p99[i][round]/p99[0][round])
		}
	}
	for i, v := range variants {
		fmt.Printf("| %s | %s | %.0f | %.0f | %.2f | %.2f to %.2f |\n", label, v.name,
			quantile(p50[i], 0.5), quantile(p99[i], 0.5), quantile(ratios[i], 0.5), quantile(ratios[i], 0.25), quantile(ratios[i], 0.75))
	}
}

// quantile returns the value that the fraction q of the values does not exceed.
func quantile[T float64 | time.Duration](values []T, q float64) T {
	return slices.Sorted(slices.Values(values))[int(q*float64(len(values)-1)+0.5)]
}

// TestRegionCostOperations prints the lag, the full resynchronizations, and the times of switches and promotions under a steady load.
func TestRegionCostOperations(t *testing.T) {
	trials := sharedTrials(t)
	c := Start(t, twoRegions(t, "async", 2*time.Second, regionTrialArgs...))
	written, began := c.flood(), time.Now()
	countSyncs := func(what string, operation func()) {
		before := c.fullSyncs()
		operation()
		c.AwaitWhole()
		c.awaitStandbys()
		fmt.Printf("%s: %d full resynchronizations\n", what, c.fullSyncs()-before)
	}

	printTimes("lag in the first 2 s of the load", c.sampleLag(2*time.Second)) // TCP widens its window
	printTimes("lag in the next 20 s", c.sampleLag(20*time.Second))
	countSyncs(fmt.Sprintf("%d manual failovers", 2*trials), func() {
		for i := range 2 * trials {
			c.Shards[i%len(c.Shards)].Replica().TakeOver("")
			c.AwaitWhole()
		}
	})
	countSyncs("a reshard of 4,096 slots, and back", func() {
		p := c.primaries()
		c.Admin("reshard", p[0].Addr, "--from", p[0].Addr, "--to", p[1].Addr, "--slots", "4096", "--yes")
		c.Admin("reshard", p[0].Addr, "--from", p[1].Addr, "--to", p[0].Addr, "--slots", "4096", "--yes")
	})
	countSyncs(fmt.Sprintf("an outage of the link for %.0f s", regionOutage.Seconds()), func() {
		c.cutRegions()
		time.Sleep(regionOutage)
		c.Heal()
	})
	countSyncs(fmt.Sprintf("%d switches", trials), func() { printTimes("pause of a shard in a switch, async", c.timeSwitches(trials)) })
	fmt.Printf("%.0f writes per second were acknowledged\n", float64(written.Load())/time.Since(began).Seconds())
	printTimes("from the loss to the first write on every shard", c.timePromotions(trials))
}

// printTimes prints the distribution of some times.
func printTimes(what string, took []time.Duration) {
	fmt.Printf("%s: %d samples, median %d ms, p99 %d ms, worst %d ms\n", what, len(took),
		quantile(took, 0.5).Milliseconds(), quantile(took, 0.99).Milliseconds(), quantile(took, 1).Milliseconds())
}

// TestRegionCostSynchronousSwitch prints the pauses of switches in sync mode.
func TestRegionCostSynchronousSwitch(t *testing.T) {
	trials := sharedTrials(t)
	c := Start(t, twoRegions(t, "sync", 2*time.Second, regionTrialArgs...))
	c.flood()
	printTimes("pause of a shard in a switch, sync", c.timeSwitches(trials))
}

// repeat calls step at an interval, each time with the same client, until stop is called or the test ends.
func (s *Shard) repeat(interval time.Duration, step func(*client)) (stop func()) {
	ended := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		c := s.newClient()
		defer c.giveUp()
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for ; !over(ended); <-tick.C {
			step(c)
		}
	})
	stop = sync.OnceFunc(func() {
		close(ended)
		running.Wait()
	})
	s.c.t.Cleanup(stop)
	return stop
}

// flood sends regionWrites SET commands per second in pipelines until the test ends, and counts the acknowledged ones.
func (c *Cluster) flood() *atomic.Int64 {
	const writers, interval = 10, 20 * time.Millisecond
	var written atomic.Int64
	for w := range writers {
		tag := c.Shards[w%len(c.Shards)].key(fmt.Sprint("flood", w))
		batch := make([][]string, regionWrites*interval/time.Second/writers)
		for i := range batch {
			batch[i] = []string{"SET", fmt.Sprintf("{%s}%d", tag, i), strings.Repeat("x", valueBytes)}
		}
		everyone := &Shard{c: c, Nodes: c.Nodes}
		everyone.repeat(interval, func(client *client) {
			replies, _ := client.do(batch...)
			written.Add(int64(len(slices.DeleteFunc(replies, reply.IsError))))
		})
	}
	return &written
}

// sampleLag writes the time to each primary every 2 ms, and returns the ages of the times that it reads from a standby as often.
func (c *Cluster) sampleLag(length time.Duration) (ages []time.Duration) {
	const interval = 2 * time.Millisecond
	var keys []string
	var standbys []*testserver.Conn
	for _, s := range c.Shards {
		key := s.key("clock")
		stamp := func() []string { return []string{"SET", key, strconv.FormatInt(int64(time.Since(c.began)), 10)} }
		s.Primary().Do(stamp()...)
		defer s.repeat(interval, func(client *client) { client.do(stamp()) })()
		conn, err := inRegion(c.otherRegion(), s.Nodes)[0].Dial()
		c.must(err)
		defer conn.Close()
		_, err = conn.Do("READONLY")
		c.must(err)
		keys = append(keys, key)
		standbys = append(standbys, conn)
	}
	c.awaitStandbys()
	for began := time.Now(); time.Since(began) < length; time.Sleep(interval) {
		for i, conn := range standbys {
			v, err := conn.Do("GET", keys[i])
			c.must(err)
			stamp, err := strconv.ParseInt(v.Str, 10, 64)
			c.must(err)
			ages = append(ages, time.Since(c.began)-time.Duration(stamp))
		}
	}
	return ages
}

// fullSyncs returns the number of full resynchronizations that the nodes have served.
func (c *Cluster) fullSyncs() (total int) {
	for _, n := range c.Nodes {
		count, err := strconv.Atoi(infoField(n.Do("INFO", "stats").Str, "sync_full"))
		c.must(err)
		total += count
	}
	return total
}

// ownedKey returns a key in a slot that the shard has now, which a reshard may have changed.
func (s *Shard) ownedKey() string {
	primary := s.Primary()
	ranges, _ := primary.slotsOf(primary)
	slot, err := strconv.Atoi(strings.FieldsFunc(ranges, func(r rune) bool { return r == '-' || r == ' ' })[0])
	s.c.must(err)
	return keyInEachSlot()[slot]
}

// timeSwitches returns the longest time without an acknowledged write, for each shard in each switch.
func (c *Cluster) timeSwitches(switches int) (pauses []time.Duration) {
	pulses := make([]pulse, len(c.Shards))
	for i, s := range c.Shards {
		key := s.ownedKey()
		defer s.repeat(2*time.Millisecond, func(client *client) {
			if _, how := client.do([]string{"INCR", key}); how == done {
				pulses[i].beat(client.answered)
			}
		})()
	}
	for range switches {
		c.switchTo(c.otherRegion())
		for i := range pulses {
			pauses = append(pauses, pulses[i].pause())
		}
	}
	return pauses
}

// timePromotions loses the active region, runs `cluster region promote` at once, and returns the times until all shards have taken a write.
func (c *Cluster) timePromotions(promotions int) (took []time.Duration) {
	for range promotions {
		lost, survivors := inRegion(c.active, c.Nodes), inRegion(c.otherRegion(), c.Nodes)
		firstWrites := make(chan time.Time, len(c.Shards))
		var stops []func()
		for _, s := range c.Shards {
			key, served := s.ownedKey(), false
			local := &Shard{c: c, Nodes: inRegion(c.otherRegion(), s.Nodes)}
			stops = append(stops, local.repeat(10*time.Millisecond, func(client *client) {
				client.at = "" // It must not follow a redirection to the lost region.
				if _, how := client.do([]string{"INCR", key}); how == done && !served {
					served = true
					firstWrites <- client.answered
				}
			}))
		}
		lostAt := time.Now()
		c.cutRegions()
		for _, n := range lost {
			n.Kill()
		}
		survivors[0].runTool(nil, "cluster", "region", survivors[0].Addr, "promote", c.otherRegion())
		c.active = c.otherRegion()
		c.until("write on every shard", func() string {
			if len(firstWrites) < len(c.Shards) {
				return fmt.Sprintf("%d shards have taken one", len(firstWrites))
			}
			return ""
		})
		var longest time.Duration
		for _, stop := range stops {
			stop()
			longest = max(longest, (<-firstWrites).Sub(lostAt))
		}
		took = append(took, longest)
		c.Heal()
		for _, n := range lost {
			n.Restart()
		}
		c.AwaitWhole()
	}
	return took
}
