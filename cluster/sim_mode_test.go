package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// newAutoSim has nodes with cluster-durability auto. They have not met.
func newAutoSim(t *testing.T, seed uint64, nodes int) *sim {
	s := newSim(t, seed, 0)
	for range nodes {
		s.addAuto()
	}
	return s
}

func (s *sim) addAuto() *simNode {
	n := s.nodes[s.add()]
	s.setDirective(ModeAuto, n)
	return n
}

// setDirective changes cluster-durability of running nodes, and in their files.
func (s *sim) setDirective(mode Mode, nodes ...*simNode) {
	for _, n := range nodes {
		n.directive, n.cfg.Durability = mode, mode
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
}

func (s *sim) setCache(cache bool, nodes ...*simNode) {
	for _, n := range nodes {
		n.cache, n.cfg.Cache = cache, cache
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
}

// expectMode waits until all nodes have a verdict and all shards its mode, and requires that to last.
func (s *sim) expectMode(want verdict) {
	s.t.Helper()
	reached := func() bool {
		return !slices.ContainsFunc(s.nodes, func(n *simNode) bool {
			return n.m.self.rec.mode.verdict != want || n.m.sync.shardSync().on() != (verdictNames[want].Mode == "sync")
		})
	}
	s.until(15*time.Second, "the mode "+verdictNames[want].String(), func() bool { return reached() && s.converged() })
	decision := s.nodes[0].m.self.rec.mode
	s.run(2 * cacheSettles)
	require.True(s.t, reached())
	require.Equal(s.t, decision, s.nodes[0].m.self.rec.mode)
}

func (s *sim) powerCycle() {
	for i := range s.nodes {
		s.crash(i)
	}
	for i := range s.nodes {
		s.start(i)
	}
}

var modeStories = map[string]func(s *sim){
	"the default stays": func(s *sim) {
		s.create(3)
		s.expectMode(syncByDefault)
		s.setCache(true, s.nodes...)
		s.expectMode(syncByDefault)
		s.powerCycle()
		s.expectMode(syncByDefault)
	},
	"a cache stays one": func(s *sim) {
		s.setCache(true, s.nodes...)
		s.create(3)
		s.expectMode(asyncForCache)
		s.setCache(false, s.nodes...)
		s.meet(s.addAuto().i, s.rand.IntN(6))
		s.expectMode(asyncForCache)
		s.powerCycle()
		s.expectMode(asyncForCache)
	},
	"one node is no cache": func(s *sim) {
		s.setCache(true, s.nodes...)
		s.setCache(false, s.nodes[s.rand.IntN(6)])
		s.loss = 0
		s.create(1 + 2*s.rand.IntN(2))
		s.expectMode(syncByDefault)
	},
	"concurrent decisions converge": func(s *sim) {
		s.setCache(true, s.nodes[:3]...)
		s.dialPeers()
		for i, n := range s.nodes[:3] {
			s.call(n, func(m *Machine) { s.must(m.AddSlots(s.now, []slots.Range{share(i, 3)})) })
			s.meet(i, 0)
		}
		s.until(10*time.Second, "a cache", func() bool { return s.nodes[0].m.self.rec.mode.verdict == asyncForCache })
		// Node 1 has heard of a further node instead, which was no cache.
		s.call(s.nodes[1], func(m *Machine) { m.storeMode(modeDecision{1, syncByDefault}) })
		for i := 3; i < 6; i++ {
			s.meet(i, i-3)
		}
		s.expectMode(syncByDefault)
	},
	"a choice outlasts the directive": func(s *sim) {
		s.setCache(true, s.nodes...)
		s.create(3)
		for _, choice := range []struct {
			directive Mode
			want      verdict
		}{{ModeSync, syncByChoice}, {ModeAsync, asyncByChoice}, {ModeSync, syncByChoice}} {
			s.setDirective(choice.directive, s.nodes...)
			s.expectMode(choice.want)
			for _, n := range s.nodes {
				n.directive = ModeAuto
			}
			s.powerCycle()
			s.expectMode(choice.want)
		}
		s.setDirective(ModeAsync, s.nodes[0])
		s.expectMode(syncByChoice)
	},
	"a directive overrides the default in its shard": func(s *sim) {
		s.create(3)
		s.expectMode(syncByDefault)
		s.setDirective(ModeAsync, s.nodes[3*s.rand.IntN(2)])
		s.until(5*time.Second, "async", func() bool { return !s.nodes[0].m.self.rec.sync.binds() })
		require.True(s.t, s.nodes[1].m.self.rec.sync.on())
		s.setDirective(ModeAuto, s.nodes...)
		s.expectMode(syncByDefault)
	},
	"an upgrade decides at its end": func(s *sim) {
		last := s.nodes[s.rand.IntN(6)]
		s.setDirective(0, s.nodes...)
		s.create(3)
		s.setDirective(ModeAuto, slices.DeleteFunc(slices.Clone(s.nodes), func(n *simNode) bool { return n == last })...)
		s.expectMode(undecided)
		s.crash(last.i)
		s.run(3 * time.Second)
		decided := func(n *simNode) bool { return n != last && n.m.sync.wantsSync() }
		require.False(s.t, slices.ContainsFunc(s.nodes, decided))
		last.directive = ModeAuto
		s.start(last.i)
		s.expectMode(syncByDefault)
	},
	"a reset node adopts the mode of its next cluster": func(s *sim) {
		n := s.nodes[5]
		s.setDirective(ModeSync, n)
		s.call(n, func(m *Machine) { s.must(m.AddSlots(s.now, []slots.Range{share(0, 1)})) })
		require.Equal(s.t, syncByChoice, n.m.self.rec.mode.verdict)
		s.setDirective(ModeAuto, n)
		s.setCache(true, s.nodes[:5]...)
		s.dialPeers()
		s.createShards([][]int{{0, 3}, {1, 4}, {2}})
		s.run(2 * cacheSettles)
		s.call(n, func(m *Machine) { s.must(m.Reset(s.now, ResetRequest{Hard: s.rand.IntN(2) == 0, Empty: true})) })
		s.meet(5, 0)
		s.expectMode(asyncForCache)
	},
}

func TestSimulationStoredMode(t *testing.T) {
	testrun.Tier2(t)
	for name, story := range modeStories {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, func(t *testing.T, seed uint64) {
				s := newAutoSim(t, seed, 6)
				s.loss, s.repeat = 0.05, 0.05
				story(s)
			})
		})
	}
}

func TestSingleNodeStoresItsMode(t *testing.T) {
	m := New(Config{NodeTimeout: time.Second, Port: 7000, Durability: ModeAuto}, nil, 0, 1)
	require.NoError(t, m.AddSlots(time.Second, []slots.Range{share(0, 2)}))
	require.True(t, m.Ready().View.Durability().Async(), "it may yet join a cluster")
	require.NoError(t, m.AddSlots(time.Second, []slots.Range{share(1, 2)}))
	require.True(t, m.Ready().View.Durability().Wanted())

	saved, err := ParseConf(m.conf())
	require.NoError(t, err)
	require.Equal(t, 1, m.confFormat(), "release 0.6.0 opens the file")
	m = New(Config{NodeTimeout: time.Second, Port: 7000, Durability: ModeAuto, Cache: true}, saved, 0, 1)
	require.Equal(t, StoredMode{"sync", "default"}, m.Ready().View.Durability().Stored)
}

func FuzzConfMode(f *testing.F) {
	for _, text := range []string{"1:sync:default", "7:async:cache", "0:sync:chosen", "1:none:", "1", ""} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		d, err := parseConfMode(text)
		if err != nil {
			return
		}
		again, err := parseConfMode(strings.Fields(string(d.appendConf(nil)))[1])
		require.NoError(t, err)
		require.Equal(t, d, again)
		r := reader{b: d.encode()}
		require.Equal(t, d, r.modeDecision())
		require.NoError(t, r.end())
	})
}
