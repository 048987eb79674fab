package monitor

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func (w *world) switched(group int, old *node) func() bool {
	return func() bool {
		return !slices.ContainsFunc(w.sentinels, func(p *process) bool { return p.m != nil && p.primary(group) == old })
	}
}

// channelsOf lists the channels of one host's events from the given one on.
func (w *world) channelsOf(host int, first string) []string {
	var channels []string
	for _, l := range w.log {
		if l.host == host && l.Channel != "" && l.Level >= Notice && (len(channels) > 0 || l.Channel == first) {
			channels = append(channels, l.Channel)
		}
	}
	return channels
}

func (w *world) leader() *process {
	i := slices.IndexFunc(w.log, func(l logLine) bool { return l.Channel == "+elected-leader" })
	return w.sentinels[w.log[i].host-1]
}

func TestFailoverFollowsDetectionAtOnce(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(20) {
		w := deploy(t, seed, threeHosts)
		w.run(w.between(0, 1000))
		old := w.nodes[0]
		if seed%2 == 0 {
			old.kill()
		} else {
			old.hung = true
		}
		require.False(t, w.runUntil(downAfter-5, w.switched(0, old)), "down-after-milliseconds was not honored")
		require.True(t, w.runUntil(200, w.switched(0, old)))
		require.Len(t, w.events("+try-failover"), 1)
	}
}

func TestEventsOfAFailover(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	w.nodes[1].priority = 10
	w.nodes[0].kill()
	w.run(5000)
	w.nodes[0].start()
	w.requireSettled(15_000)
	require.Equal(t, strings.Fields(`+sdown +odown +new-epoch +try-failover +vote-for-leader +elected-leader
		+failover-state-select-slave +selected-slave +failover-state-send-slaveof-noone +failover-state-wait-promotion
		+promoted-slave +failover-state-reconf-slaves +slave-reconf-sent +slave-reconf-inprog +slave-reconf-done
		+failover-end +switch-master +slave +slave +sdown -sdown`), w.channelsOf(w.leader().host, "+sdown")[:21])
	require.Equal(t, slices.Repeat([]string{"g0 10.0.0.1 6379 10.0.0.2 6379"}, 3), w.events("+switch-master"))
	require.Contains(t, w.events("+convert-to-slave"), "slave 10.0.0.1:6379 10.0.0.1 6379 @ g0 10.0.0.2 6379")
}

func TestSelectionUsesCurrentOffsets(t *testing.T) {
	for lagging := 1; lagging <= 2; lagging++ {
		w := deploy(t, 1, threeHosts)
		w.run(10_000)
		w.nodes[lagging].lagging = true
		w.run(200)
		w.nodes[0].kill()
		require.True(t, w.runUntil(2000, w.switched(0, w.nodes[0])))
		require.Same(t, w.nodes[3-lagging], w.sentinels[0].primary(0))
	}
}

func TestPriorityZeroIsNeverPromoted(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	w.nodes[1].priority, w.nodes[2].priority = 0, 0
	w.nodes[0].kill()
	w.run(30_000)
	require.NotEmpty(t, w.events("-failover-abort-no-good-slave"))
	require.Empty(t, w.events("+selected-slave"))
}

func TestMinorityNeverFailsOver(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 3, sentinels: 5, quorum: 1})
	w.isolate(2, 3)
	w.run(60_000)
	require.NotEmpty(t, w.events("+odown"))
	require.Empty(t, w.events("+elected-leader"))
	require.Contains(t, w.sentinels[1].command("ckquorum", "g0").Str, "NOQUORUM 2 usable")
	w.heal()
	w.requireSettled(10_000)
	require.True(t, w.nodes[0].writable())
}

func TestSplitVoteIsRepeatedSoon(t *testing.T) {
	testrun.Tier2(t)
	splits := 0
	for seed := range uint64(15) {
		w := deploy(t, seed, deployment{groups: 1, nodes: 3, sentinels: 4, quorum: 1})
		w.latency = 400
		w.sentinels[0].kill()
		w.nodes[0].kill()
		require.True(t, w.runUntil(2*failoverTimeout-1000, w.switched(0, w.nodes[0])))
		splits += len(w.events("-failover-abort-not-elected"))
	}
	require.Positive(t, splits)
}

func TestManyPrimariesFailTogether(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(3) {
		w := deploy(t, seed, deployment{groups: 12, nodes: 2, sentinels: 3, quorum: 2})
		require.Len(t, w.sentinels[1].m.peers, 2)
		w.latency = 10
		w.sentinels[0].kill()
		for _, n := range w.nodes {
			if n.host == 1 {
				n.kill()
			}
		}
		w.requireSettled(downAfter + 1500)
	}
}

func TestParallelSyncs(t *testing.T) {
	w := deploy(t, 1, deployment{groups: 1, nodes: 7, sentinels: 3, quorum: 2, extra: []string{"parallel-syncs NAME 2"}})
	for _, n := range w.nodes {
		n.syncTime = 1500
	}
	w.nodes[0].kill()
	most := 0
	w.runUntil(12_000, func() bool {
		syncing := 0
		for _, n := range w.nodes {
			if !n.isPrimary() && n.source != w.nodes[0].addr() && !n.linkUp {
				syncing++
			}
		}
		most = max(most, syncing)
		return false
	})
	require.Equal(t, 2, most)
	require.True(t, w.settled())
}

func TestVoteSurvivesRestartAndNeedsTheDisk(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	p := w.sentinels[0]
	ask := func(epoch, id string) string {
		v := p.command("is-master-down-by-addr", "10.0.0.1", "6379", epoch, id)
		return v.Elems[1].Str + " " + v.Elems[2].Str
	}
	require.Equal(t, "a 5", ask("5", "a"))
	require.Equal(t, "a 5", ask("5", "b"))
	p.kill()
	p.start()
	require.Equal(t, "* 5", ask("5", "b"))
	p.diskFull = true
	require.Equal(t, "* 0", ask("6", "b"))
	require.Equal(t, "* 0", ask("6", "b"))
	p.diskFull = false
	w.run(saveRetry + 1)
	require.Equal(t, "b 6", ask("6", "b"))
}

func TestTiltSuspendsFailover(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	for _, p := range w.sentinels {
		p.pausedUntil = w.now + 2500
	}
	w.nodes[0].kill()
	w.run(32_000)
	require.Len(t, w.events("+tilt"), 3)
	require.Empty(t, w.events("+sdown"))
	w.requireSettled(2000)
}

func TestOwnPauseIsNotBlamedOnOthers(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	w.latency = 50
	for range 20 {
		w.run(w.between(500, 600))
		w.sentinels[0].pausedUntil = w.now + 1500
		w.run(1500)
	}
	require.NotContains(t, w.channelsOf(1, "+monitor"), "+sdown")
}

func TestRebootedPrimaryThatLoads(t *testing.T) {
	for period, fails := range map[string]bool{"0": false, "500": true} {
		w := deploy(t, 1, deployment{groups: 1, nodes: 3, sentinels: 3, quorum: 2, extra: []string{"master-reboot-down-after-period NAME " + period}})
		old := w.nodes[0]
		old.kill()
		old.loading = true
		old.start()
		require.Equal(t, fails, w.runUntil(5000, w.switched(0, old)))
		require.Len(t, w.events("+reboot"), 3)
	}
}

func TestPromotionWithoutConfigCommand(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	for _, n := range w.nodes {
		n.disabled = "CONFIG"
	}
	w.nodes[0].kill()
	w.requireSettled(3000)
	require.Contains(t, strings.Join(w.events(""), "\n"), "CONFIG failed on slave")
}

func TestForcedFailoverDemotesThePrimaryAtOnce(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	w.manual = true
	require.Equal(t, "OK", w.sentinels[0].command("failover", "g0").Str)
	require.Contains(t, w.sentinels[0].command("failover", "g0").Str, "INPROG")
	w.run(1000)
	require.True(t, w.settled())
	require.False(t, w.nodes[0].isPrimary())
}

func TestForcedFailoverGoesOnWithoutAHandover(t *testing.T) {
	for why, fault := range map[string]func(w *world){
		"has refused FAILOVER":   func(w *world) { w.nodes[0].disabled = "FAILOVER" },
		"did not finish in time": func(w *world) { w.nodes[1].lagging = true; w.run(200) },
		"does not respond":       func(w *world) { w.nodes[0].kill(); w.run(200) },
	} {
		t.Run(why, func(t *testing.T) {
			w := deploy(t, 1, deployment{groups: 1, nodes: 2, sentinels: 3, quorum: 2})
			w.manual = true
			fault(w)
			require.Equal(t, "OK", w.sentinels[0].command("failover", "g0").Str)
			require.True(t, w.runUntil(4000, w.switched(0, w.nodes[0])))
			require.True(t, w.nodes[1].writable())
			require.Contains(t, strings.Join(w.events(""), "\n"), why)
		})
	}
}

func TestPlannedFailoverHasOneWritablePrimary(t *testing.T) {
	for seed := range uint64(20) {
		w := deploy(t, seed, threeHosts)
		old, command := w.nodes[0], []string{"failover", "g0", "coordinated"}
		w.manual = seed%2 == 1
		if w.manual { // it needs no quorum
			command = command[:2]
			w.sentinels[1].kill()
			w.sentinels[2].kill()
		}
		require.Equal(t, "OK", w.sentinels[0].command(command...).Str)
		w.runUntil(3000, func() bool {
			for _, n := range w.nodes[1:] {
				require.False(t, n.writable() && (old.writable() || n.offset < old.offset))
			}
			return false
		})
		require.True(t, w.settled())
		require.False(t, old.isPrimary())
	}
}

func TestCoordinatedFailoverGivesUp(t *testing.T) {
	for name, fault := range map[string]func(w *world){
		"the replica lags": func(w *world) { w.nodes[1].lagging = true; w.run(200) },
		"the replica dies after catching up": func(w *world) {
			var watch func()
			watch = func() {
				if w.nodes[0].isPrimary() {
					w.after(1, watch)
				} else {
					w.nodes[1].kill()
				}
			}
			watch()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := deploy(t, 1, deployment{groups: 1, nodes: 2, sentinels: 3, quorum: 2})
			fault(w)
			require.Equal(t, "OK", w.sentinels[0].command("failover", "g0", "coordinated").Str)
			w.run(15_000)
			require.Len(t, w.events("-failover-abort-master-timeout"), 1)
			require.Empty(t, w.events("+switch-master"))
			require.True(t, w.nodes[0].writable())
		})
	}
}

func TestInterruptedPromotionIsFinished(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	w.nodes[0].kill()
	var promoted *node
	require.True(t, w.runUntil(2000, func() bool {
		if i := slices.IndexFunc(w.nodes, (*node).writable); i >= 0 {
			promoted = w.nodes[i]
		}
		return promoted != nil
	}))
	w.leader().kill()
	w.requireSettled(3 * failoverTimeout)
	require.True(t, promoted.writable(), "the node that accepted writes must stay the primary")
}

func TestHostNames(t *testing.T) {
	w := newWorld(t, 1)
	w.dns["primary"], w.dns["unknown"] = 1, 0
	primary := w.addNode(1, firstNodePort)
	w.addNode(2, firstNodePort).follow(primary.addr())
	p := w.addSentinel(3, "monitor g0 primary 6379 1", "down-after-milliseconds g0 1000", "resolve-hostnames yes",
		"monitor g1 unknown 6380 1", "monitor g2 unanswered 6381 1")
	w.run(3000)
	require.Equal(t, "10.0.0.1", p.command("get-master-addr-by-name", "g0").Elems[0].Str)
	require.Equal(t, "OK", p.command("config", "set", "announce-hostnames", "yes").Str)
	require.Equal(t, "primary", p.command("get-master-addr-by-name", "g0").Elems[0].Str)
	require.Contains(t, w.events(""), "Failed to resolve hostname 'unknown': no such host")
	require.Contains(t, p.command("config", "set", "resolve-hostnames", "no").Str, "must stay on")

	// The primary moves to another address without closing its connections.
	primary.hung = true
	moved := w.addNode(4, firstNodePort)
	w.nodes[1].follow(moved.addr())
	w.dns["primary"] = 4
	w.run(3000)
	require.Same(t, moved, p.primary(0))
	require.Empty(t, w.events("+sdown"))

	// DNS stops answering, and then the primary fails.
	delete(w.dns, "primary")
	w.run(20_000)
	require.Equal(t, "ok", p.m.Status().Primaries[0].Status)
	moved.kill()
	require.True(t, w.runUntil(downAfter+100, w.switched(0, moved)))
}

func TestSentinelsAreCountedOnce(t *testing.T) {
	w := deploy(t, 1, threeHosts)
	replaced, moved := w.sentinels[1], w.sentinels[2]
	replaced.kill()
	replaced.file = slices.DeleteFunc(replaced.file, func(words []string) bool { return words[0] == "myid" || words[0] == "known-sentinel" })
	replaced.start()
	moved.kill()
	moved.host = 4
	moved.start()
	w.run(5000)
	for _, p := range w.sentinels {
		s := p.m.Status().Primaries[0]
		require.Equal(t, [2]int{3, 3}, [2]int{s.Sentinels, s.UsableSentinels})
	}
	require.NotEmpty(t, w.events("+sentinel-invalid-addr"))
	require.NotEmpty(t, w.events("+sentinel-address-switch"))
}
