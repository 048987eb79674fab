package monitor

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

var oneReplica = deployment{groups: 1, nodes: 2, sentinels: 3, quorum: 2}

// restartFromFile restarts a replica with the data that it had at an offset.
func (n *node) restartFromFile(offset int64) {
	n.kill()
	n.offset, n.neverLinked = offset, true
	n.start()
}

func TestReplicaThatLostItsDataIsNotPromoted(t *testing.T) {
	testrun.Tier2(t)
	for name, lose := range map[string]func(w *world, n *node){
		"restart":            func(_ *world, n *node) { n.restartEmpty() },
		"restart as primary": func(_ *world, n *node) { n.restartEmpty(); n.source = netip.AddrPort{} },
		"restart of the sentinels too": func(w *world, n *node) {
			n.restartEmpty()
			for _, p := range w.sentinels {
				p.kill()
				p.start()
			}
		},
		"interrupted full synchronization": func(_ *world, n *node) { n.empty, n.offset = true, 1 },
		"empty RDB file":                   func(_ *world, n *node) { n.restartFromFile(n.offset); n.empty = true },
		"old RDB file":                     func(_ *world, n *node) { n.restartFromFile(5) },
	} {
		t.Run(name, func(t *testing.T) {
			w := deploy(t, 1, oneReplica)
			w.nodes[0].kill()
			lose(w, w.nodes[1])
			w.run(30_000)
			require.Empty(t, w.events("+selected-slave"))
			require.Contains(t, strings.Join(w.events(""), "\n"), "SENTINEL FAILOVER g0")
			w.nodes[0].start()
			w.requireSettled(15_000)
			require.True(t, w.nodes[0].writable())
		})
	}
}

func TestReplicaThatRestartsWithItsDataIsPromoted(t *testing.T) {
	for name, restart := range map[string]func(n *node){
		"current RDB file": func(n *node) { n.restartFromFile(n.offset) },
		"AOF":              func(n *node) { n.restartFromFile(0); n.aof, n.replID = true, n.w.newID() },
	} {
		t.Run(name, func(t *testing.T) {
			w := deploy(t, 1, oneReplica)
			w.nodes[0].kill()
			restart(w.nodes[1])
			w.requireSettled(3000)
		})
	}
}

func TestReplicaOfAnEmptyPrimaryIsPromoted(t *testing.T) {
	w := deploy(t, 1, oneReplica)
	w.acceptsLoss, w.nodes[0].empty = true, true
	w.run(100)
	w.nodes[0].kill()
	w.requireSettled(3000)
}

func TestOperatorCanPromoteAnEmptyReplicaOnlyIfThePrimaryIsDown(t *testing.T) {
	w := deploy(t, 1, oneReplica)
	w.nodes[1].syncTime = 60_000
	w.nodes[1].restartEmpty()
	w.run(1000)
	require.Contains(t, w.sentinels[0].command("failover", "g0").Str, "NOGOODSLAVE")
	w.nodes[0].kill()
	w.run(5000)
	w.manual, w.acceptsLoss = true, true
	require.Equal(t, "OK", w.sentinels[0].command("failover", "g0").Str)
	w.requireSettled(3000)
}

func TestReplicaWithThePrimarysStreamIsPreferred(t *testing.T) {
	for name, change := range map[string]func(w *world, n *node){
		"AOF of unknown age": func(w *world, n *node) {
			w.nodes[0].kill()
			n.restartFromFile(0)
			n.aof, n.replID = true, w.newID()
		},
		"replica of another primary": func(w *world, n *node) {
			other := w.addNode(7, firstNodePort)
			other.offset = 1 << 30
			n.follow(other.addr())
			w.run(500)
			w.nodes[0].kill()
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := deploy(t, 1, threeHosts)
			w.nodes[1].priority = 1
			change(w, w.nodes[1])
			w.run(3000)
			require.True(t, w.nodes[2].writable())
		})
	}
}

func TestPromotionIsNotRepeatedAfterAFailedLoad(t *testing.T) {
	w := refusedPromotion(t)
	n := w.nodes[1]
	n.empty, n.offset, n.loading = true, 1, false
	w.requireSettled(15_000)
	require.True(t, w.nodes[2].writable())
}
