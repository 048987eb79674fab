package monitor

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/resp"
)

// checkVote fails if a sentinel gives a vote that is not on disk, or two votes in one epoch.
func (w *world) checkVote(p *process, group, leader string, epoch uint64) {
	key := voteKey{epochKey{group, epoch}, p.m.id}
	if earlier, ok := w.votes[key]; ok && earlier != leader {
		w.t.Fatalf("host %d voted twice in epoch %d", p.host, epoch)
	}
	w.votes[key] = leader
	for _, words := range p.file {
		if words[0] == "leader-epoch" && words[1] == group {
			if saved, _ := parseEpoch(words[2]); saved < epoch {
				w.t.Fatalf("host %d sent its vote of epoch %d, but has saved epoch %d", p.host, epoch, saved)
			}
		}
	}
}

func groupAtPort(port string) string {
	n, _ := strconv.Atoi(port)
	return groupName(n - firstNodePort)
}

func (w *world) checkAnswer(p *process, args []string, v resp.Value) {
	if leader := v.Elems[1].Str; leader != "*" {
		epoch, _ := parseEpoch(v.Elems[2].Str)
		w.checkVote(p, groupAtPort(args[3]), leader, epoch)
	}
}

// checkSent checks vote requests, and that one configuration epoch has one primary.
func (w *world) checkSent(p *process, args []string) {
	switch {
	case args[0] == "SENTINEL" && args[5] != "*":
		epoch, _ := parseEpoch(args[4])
		w.checkVote(p, groupAtPort(args[3]), args[5], epoch)
	case args[0] == "PUBLISH" && !w.manual && len(w.dns) == 0:
		h, err := parseHello(args[2])
		require.NoError(w.t, err)
		key, primary := epochKey{h.name, h.configEpoch}, h.primary.host
		if earlier := cmp.Or(w.configs[key], primary); earlier != primary {
			w.t.Fatalf("epoch %d has the primaries %s and %s", h.configEpoch, earlier, primary)
		}
		w.configs[key] = primary
	}
}

// checkEvent checks that an epoch has one leader, and that a majority has voted for it.
func (w *world) checkEvent(p *process, e Event) {
	if e.Channel != "+elected-leader" || w.manual {
		return
	}
	g := p.m.byName[strings.Fields(e.Text)[1]]
	if g.failover.state == electing {
		return // The failover was aborted at once, and the next election has begun.
	}
	key := epochKey{g.name, g.vote.epoch}
	if earlier := w.leaders[key]; earlier != "" {
		w.t.Fatalf("epoch %d has a second leader on host %d", key.epoch, p.host)
	}
	w.leaders[key] = p.m.id
	w.checkVote(p, g.name, p.m.id, key.epoch)
	votes := 0
	for vote, leader := range w.votes {
		if vote.epochKey == key && leader == p.m.id {
			votes++
		}
	}
	if votes <= len(w.sentinels)/2 {
		w.t.Fatalf("host %d leads epoch %d with %d votes", p.host, key.epoch, votes)
	}
}

// checkPromotion fails if a node without data is promoted. All other nodes would discard theirs.
func (w *world) checkPromotion(n *node) {
	if n.empty && !w.acceptsLoss {
		w.t.Fatalf("the empty node on host %d is promoted", n.host)
	}
}

// checkSource fails if a node replicates itself.
func (w *world) checkSource(n *node) {
	if n.source == n.addr() {
		w.t.Fatalf("the node on host %d is told to replicate itself", n.host)
	}
}

// checkConnected fails if a node is shown as connected although it has refused the sentinel's subscription.
func (w *world) checkConnected(p *process) {
	for _, g := range p.m.groups {
		for in := range g.instances {
			if e := in.link.subscription; e.up() && len(e.conn.pending) == 0 && !p.wires[e.conn.id].subscribed && !strings.Contains(flagsOf(in), "disconnected") {
				w.t.Fatalf("host %d shows %s as connected without a subscription", p.host, p.m.hostPort(in.addr))
			}
		}
	}
}

// checkPausedFailover fails over a primary that pauses writes. It must never accept a write again.
func (w *world) checkPausedFailover(pause Millis, args ...string) {
	w.t.Helper()
	old := w.sentinels[0].primary(0)
	old.pausedUntil = w.now + pause
	w.run(pause / 2)
	w.manual = true
	require.Equal(w.t, "OK", w.sentinels[0].command(append([]string{"failover", groupName(0)}, args...)...).Str)
	require.False(w.t, w.runUntil(pause, old.writable), "the old primary accepts writes after its pause")
	w.requireSettled(60_000)
}

// checkReturnOfPrimary hangs a primary until it is replaced. It may then accept writes only for a few round trips.
func (w *world) checkReturnOfPrimary() {
	w.t.Helper()
	old := w.sentinels[0].primary(0)
	old.hung = true
	require.True(w.t, w.runUntil(60_000, w.switched(0, old)))
	w.run(w.between(2000, 20_000))
	old.hung = false
	require.True(w.t, w.runUntil(500+12*w.latency, func() bool { return !old.isPrimary() }), "the old primary still accepts writes")
	w.requireSettled(60_000)
}

// settled reports whether all running sentinels name the same primaries, and all running nodes replicate them.
func (w *world) settled() bool {
	running := slices.DeleteFunc(slices.Clone(w.sentinels), func(p *process) bool { return p.m == nil })
	for _, n := range w.nodes {
		group := n.port - firstNodePort
		primary := running[0].primary(group)
		for _, p := range running {
			if g := p.m.groups[group]; p.primary(group) != primary || g.failover.state != noFailover || g.primary.sdown() {
				return false
			}
		}
		if !primary.writable() || n.running && n != primary && (n.source != primary.addr() || !n.linkUp) {
			return false
		}
	}
	return true
}

func (w *world) requireSettled(limit Millis) {
	w.t.Helper()
	require.True(w.t, w.runUntil(limit, w.settled), "the deployment did not settle")
}

// injectFault does one random thing to the deployment.
func (w *world) injectFault() {
	n, p := w.nodes[w.rand.IntN(len(w.nodes))], w.sentinels[w.rand.IntN(len(w.sentinels))]
	group := n.port - firstNodePort
	if p.m != nil && w.rand.IntN(2) == 0 {
		n = p.primary(group)
	}
	usable := p.m != nil && !p.paused()
	switch w.rand.IntN(16) {
	case 0, 1:
		n.kill()
		w.after(w.between(10, 15_000), func() {
			if !n.running {
				n.start()
			}
		})
	case 2:
		n.hung = n.running
		w.after(w.between(100, 8000), func() { n.hung = false })
	case 3:
		p.kill()
		w.after(w.between(1, 5000), func() {
			if p.m == nil {
				p.start()
			}
		})
	case 4:
		p.pausedUntil = max(p.pausedUntil, w.now+w.between(100, 3000))
	case 5:
		w.isolate(p.host, n.host)
	case 6:
		w.cut[[2]int{min(p.host, n.host), max(p.host, n.host)}] = p.host != n.host
	case 7, 8:
		w.heal()
	case 9:
		p.diskFull = true
		w.after(w.between(100, 8000), func() { p.diskFull = false })
	case 10:
		if usable {
			p.command("failover", groupName(group), "coordinated")
		}
	case 11:
		if usable {
			p.command("simulate-failure", []string{"crash-after-election", "crash-after-promotion"}[w.rand.IntN(2)])
		}
	case 12:
		// A replica loses its data, and often its primary before it has synchronized again.
		if n.running && n.linkUp {
			if source := w.serverAt(n.source).(*node); w.rand.IntN(2) == 0 {
				source.kill()
				w.after(w.between(10, 15_000), func() {
					if !source.running {
						source.start()
					}
				})
			}
			n.restartEmpty()
		}
	case 13:
		n.announcesAlias = !n.announcesAlias
	case 14:
		n.pausedUntil = w.now + w.between(100, 8000)
	case 15:
		n.refuse(true)
		w.after(w.between(100, 8000), func() { n.refuse(false) })
	}
}

// TestSimulation checks safety during random faults, and that the deployment recovers after them.
// SEEDS sets the number of runs.
func TestSimulation(t *testing.T) {
	seeds, _ := strconv.Atoi(os.Getenv("SEEDS"))
	for seed := range uint64(cmp.Or(seeds, 12)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if seed >= 3 {
				testrun.Tier2(t)
			}
			t.Parallel()
			sentinels := 3 + int(seed%3)
			w := deploy(t, seed, deployment{groups: 1 + int(seed/3%2), nodes: 3, sentinels: sentinels, quorum: 1 + int(seed/6%3)})
			w.latency = []Millis{2, 20, 150}[w.rand.IntN(3)]
			for range 25 {
				w.injectFault()
				w.run(w.between(0, 4000))
			}
			w.heal()
			w.run(15_000)
			for _, p := range w.sentinels {
				if p.m == nil {
					p.start()
				}
				p.input(func(m *Machine) { m.simulate = 0 })
			}
			if !w.runUntil(150_000, w.settled) {
				// As in Redis, a replica whose link was down for long is never promoted. That needs an operator.
				require.NotEmpty(t, w.events("-failover-abort-no-good-slave"), "the deployment did not settle")
				for group, g := range w.sentinels[0].m.groups {
					if g.primary.sdown() {
						w.sentinels[0].primary(group).promote()
					}
				}
				w.requireSettled(60_000)
			}
			w.run(2 * failoverTimeout)
			w.checkReturnOfPrimary()
			w.run(2 * failoverTimeout)
			w.checkPausedFailover(w.between(10_000, 20_000))
			w.run(2 * failoverTimeout)
			w.checkCrashWithLostWrites(w.between(0, 20*downAfter))
			for _, p := range w.sentinels {
				reloaded, err := New(testEnv(""), p.file)
				require.NoError(t, err)
				require.Equal(t, p.m.Directives(), reloaded.Directives())
			}
		})
	}
}
