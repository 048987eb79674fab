package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/internal/testing/testserver"
)

const (
	// outageTimeout is cluster-node-timeout. With a shorter one, the five seconds that a disk may hang would dominate.
	outageTimeout = 2500 * time.Millisecond
	// outageLimit is how long a shard with a good copy may refuse writes after the last fault.
	outageLimit = 4 * outageTimeout
	// outageOnset is how long an impairment or a fault needs to take effect. An earlier write proves nothing, because a
	// primary that is cut off still has its lease.
	outageOnset = 3 * outageTimeout / 2
)

// outage is an outage round in progress.
type outage struct {
	OutageRound
	c      *Cluster
	shard  *Shard
	nodes  map[Seat]*Node
	ledger *ledger
	key    string // the impairments and the probes use its slot
	clock  *stopwatch

	endImpairment func() // nil once it has ended
	lossAccepted  bool   // the operator has run a command that may lose writes or change the members
}

// PlayOutage plays a round on a new cluster. It fails unless the shard then accepts writes within outageLimit or, if
// the round has an excuse, after the advice of `cluster check`. No acknowledged write may be lost.
func PlayOutage(t testserver.TB, server testserver.Binary, round OutageRound) {
	t.Helper()
	t.Logf("%s", round)
	o := startOutage(t, server, round)
	o.ledger.write()()
	o.awaitReplicas()
	safe := o.ledger.marks()

	stopWriters := o.ledger.write()
	o.endImpairment = o.nodes[o.Impaired].impair(o.Impairment, o.key)
	lastFault := o.clock.now()
	o.clock.sleep(outageOnset)
	if o.Synchronous {
		o.awaitMembers()
	} else { // only equal offsets prove that a replica has every acknowledged write
		stopWriters()
		o.awaitReplicas()
	}
	if len(o.Faults) > 0 {
		o.injectFaults()
		lastFault = o.clock.now()
	}
	o.clock.sleep(outageOnset)

	if o.acceptsWrites(lastFault + outageLimit) {
		o.c.tell("%s accepts writes", o.shard)
	} else if why := o.excuse(); why != "" {
		o.c.tell("%s needs an operator, because %s", o.shard, why)
		o.operate()
	} else {
		o.fail(fmt.Sprintf("within %s, although a majority of the voters and a fit copy are running", outageLimit))
	}
	stopWriters()

	if o.lossAccepted {
		o.relieve()
		o.ledger.check(safe)
		return
	}
	o.repair()
	o.c.AwaitWhole()
	o.ledger.check(nil)
}

func startOutage(t testserver.TB, server testserver.Binary, round OutageRound) *outage {
	t.Helper()
	c := newCluster(t, Plan{
		Server: server, Timeout: outageTimeout, Apart: true, Settings: true, Volumes: true,
		Synchronous: round.Synchronous, Primaries: 3, Replicas: 2, piloted: round.Autopilot,
		// After a long partition, a replica waits for TCP's next retransmission until repl-timeout.
		Args: []string{"--appendonly", "yes", "--cluster-allow-replica-migration", "no", "--repl-timeout", "15"},
	})
	if round.Impairment == DiskHung {
		c.must(holdSyncs(c.disks.hold))
	}
	if round.FixedVoters {
		c.Primaries = 1
		c.Voters, c.voters = len(seats), len(seats)
	}
	for i, own := range testserver.Shards(c.Primaries) { // only the first shard gets replicas
		c.Shards = append(c.Shards, &Shard{c: c, index: i, slots: own})
		c.Shards[i].grow()
	}
	s := c.Shards[0]
	s.grow()
	s.grow()
	if round.Autopilot {
		c.awaitIdleAutopilot()
	} else {
		c.form()
	}
	c.AwaitWhole()
	primary := s.Primary()
	replicas := slices.DeleteFunc(slices.Clone(s.Nodes), func(n *Node) bool { return n == primary })
	slices.SortFunc(replicas, func(a, b *Node) int { return strings.Compare(a.id(), b.id()) })
	o := &outage{OutageRound: round, c: c, shard: s, ledger: newLedger(c), clock: c.startStopwatch()}
	o.nodes = map[Seat]*Node{ThePrimary: primary, FirstReplica: replicas[0], SecondReplica: replicas[1]}
	o.key = o.ledger.pages[0].key
	return o
}

func (c *Cluster) awaitIdleAutopilot() {
	c.t.Helper()
	c.until("idle autopilot", func() (missing string) {
		for _, n := range c.Nodes {
			missing += differs(n.Do("INFO", "cluster").Str, "cluster_autopilot_state", "idle")
		}
		return missing
	})
}

// awaitMembers waits until the nodes that are not impaired are in the in-sync set. A busy machine can cost them that.
func (o *outage) awaitMembers() {
	o.c.t.Helper()
	o.c.until("in-sync set of "+o.shard.String(), func() string {
		for seat, n := range o.nodes {
			if seat != o.Impaired && n.info("in_sync_member") != "1" {
				return n.Name + " is no member"
			}
		}
		return ""
	})
}

// awaitReplicas waits until the nodes that are not impaired have all writes of a primary that serves. The writers must
// be stopped.
func (o *outage) awaitReplicas() {
	o.c.t.Helper()
	offset := func(n *Node) int {
		value, _ := strconv.Atoi(n.info("master_repl_offset")) // 0 without a reply
		return value
	}
	o.c.until("replication in "+o.shard.String(), func() string {
		var written int
		for _, n := range o.nodes {
			written = max(written, offset(n))
		}
		for seat, n := range o.nodes {
			impaired := seat == o.Impaired && o.endImpairment != nil
			if !impaired && offset(n) < written {
				return fmt.Sprintf("%s is behind offset %d", n, written)
			}
		}
		return ""
	})
}

// injectFaults returns when the restarted nodes have loaded their data, because the limit excludes that time.
func (o *outage) injectFaults() {
	o.c.t.Helper()
	for _, seat := range seats {
		switch n := o.nodes[seat]; o.Faults[seat] {
		case Crashes, IsRestarted:
			n.Kill()
		case IsCutOff:
			o.c.Isolate(n)
		}
	}
	for _, seat := range seats {
		if o.Faults[seat] == IsRestarted {
			o.nodes[seat].Restart()
		}
	}
}

// acceptsWrites asks all nodes of the shard at once, so that one that hangs delays nothing. It reports whether one has
// acknowledged a write before the stopwatch shows the deadline.
func (o *outage) acceptsWrites(deadline time.Duration) bool {
	var accepted atomic.Bool
	for _, n := range o.nodes {
		stop := o.c.keepDoing(func() {
			if _, err := n.ask(answerTime, "INCR", "{"+o.key+"}probe"); err == nil {
				accepted.Store(true)
			}
			time.Sleep(50 * time.Millisecond)
		})
		defer stop()
	}
	for !accepted.Load() && o.clock.now() < deadline {
		time.Sleep(stopwatchStep)
	}
	return accepted.Load()
}

// relieve ends the impairment.
func (o *outage) relieve() {
	o.c.t.Helper()
	if o.endImpairment != nil {
		o.c.tell("%s is no longer %s", o.nodes[o.Impaired], o.Impairment)
		o.endImpairment()
		o.endImpairment = nil
	}
}

// repair ends the impairment and the faults.
func (o *outage) repair() {
	o.c.t.Helper()
	o.relieve()
	o.c.Heal()
	for _, n := range o.shard.Nodes {
		select {
		case <-n.Exited(): // it has crashed, or is a replica that could not write its AOF
			n.Restart()
		default:
		}
	}
}

// stopwatchStep is how often a stopwatch looks at the clock.
const stopwatchStep = 10 * time.Millisecond

// stopwatch measures the time in which the test had a CPU. The nodes share the machine with it, so they cannot be
// expected to work while it stands still.
type stopwatch struct{ elapsed atomic.Int64 }

func (c *Cluster) startStopwatch() *stopwatch {
	w, last := new(stopwatch), time.Now()
	c.keepDoing(func() {
		time.Sleep(stopwatchStep)
		now := time.Now()
		w.elapsed.Add(int64(min(now.Sub(last), 2*stopwatchStep)))
		last = now
	})
	return w
}

func (w *stopwatch) now() time.Duration { return time.Duration(w.elapsed.Load()) }

func (w *stopwatch) sleep(d time.Duration) {
	for end := w.now() + d; w.now() < end; {
		time.Sleep(stopwatchStep)
	}
}
