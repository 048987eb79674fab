package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

type persistence int

const (
	noPersistence persistence = iota // a file that exists stays as it is
	saveRules
	everySecond
	always
	persistences
)

// simFiles models a node's RDB file or AOF.
type simFiles struct {
	persistence persistence
	log         []simEntry    // what the next start loads
	writtenAt   time.Duration // when log was last updated
	baseAt      time.Duration // after a full resynchronization, the AOF has the old data until then
	proof       simProof
	conclusive  simProof // see sim_conclusive_test.go
}

// unsaved reports whether the node has an AOF without a base for its data. The files may be nil.
func (f *simFiles) unsaved(now time.Duration) bool {
	return f != nil && f.persistence >= everySecond && now < f.baseAt
}

// unsaved is Data.Unsaved.
func (s *sim) unsaved(n *simNode) bool { return n.files.unsaved(s.now) && !s.clients.trustsFiles }

// persist writes what the node's settings ask for.
func (s *sim) persist(n *simNode) {
	f := n.files
	s.updateProof(n)
	if f == nil || f.unsaved(s.now) || f.persistence == noPersistence {
		return
	}
	if s.now-f.writtenAt >= [...]time.Duration{saveRules: 20 * time.Second, everySecond: time.Second, always: 0}[f.persistence] {
		f.log, f.writtenAt = slices.Clip(n.server.log), s.now
	}
}

// setPersistence gives a running node a persistence setting, and a file with its current data.
func (s *sim) setPersistence(n *simNode, p persistence) {
	s.logf("node %d has persistence %d", n.i, p)
	n.files = &simFiles{persistence: p, log: slices.Clip(n.server.log), writtenAt: s.now}
}

func (v *simServer) filled() *slots.Set {
	set := new(slots.Set)
	for key, value := range v.values {
		if value != nil {
			set.Add(slotOfKey(key))
		}
	}
	return set
}

// judgeFiles is the server's check of what it has loaded.
func (s *sim) judgeFiles(v *simServer) {
	if s.clients.trustsFiles {
		return
	}
	if !v.n.m.AcceptsFile(v.lastHistory(), v.filled()) {
		s.logf("node %d ignores its file", v.n.i)
		v.load(nil)
	}
	s.must(v.n.m.ReconcileLoaded(s.now, v.lastHistory(), v.filled()))
}

// shardOf lists the running nodes that are in the shard of a primary, itself first.
func (s *sim) shardOf(p *simNode) []*simNode {
	nodes := []*simNode{p}
	for _, n := range s.nodes {
		if n.m != nil && n.m.self.rec.Primary == p.id() {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// restartAll crashes the nodes at one moment and starts them in any order. Files that the guarantee does not need may be gone.
func (s *sim) restartAll(nodes []*simNode) {
	for _, n := range nodes {
		s.crash(n.i)
		if n.files.persistence != always && s.rand.IntN(4) == 0 {
			n.files.log = nil
		}
	}
	for _, i := range s.rand.Perm(len(nodes)) {
		s.runUpTo(time.Duration(1+s.rand.IntN(2)*3000) * time.Millisecond)
		s.start(nodes[i].i)
	}
}

// topologyChanges outdate the files of a shard. Each returns the nodes to restart. p and other are primaries with
// appendfsync always, and p has a replica.
var topologyChanges = map[string]func(s *sim, p, other *simNode) []*simNode{
	"replica migration": func(s *sim, p, other *simNode) []*simNode {
		mover := s.shardOf(p)[1]
		for range max(other.server.end()-p.server.end(), 0) + 5000 { // its file will have the greater offset
			p.server.append(-1, nil)
		}
		s.until(5*time.Second, "the stream", func() bool { return mover.server.end() > other.server.end()+2000 })
		s.setPersistence(mover, mover.files.persistence)
		s.until(10*time.Second, "the move", func() (moved bool) {
			s.call(mover, func(m *Machine) { moved = m.Replicate(s.now, other.id(), false) == nil })
			return moved
		})
		if s.rand.IntN(4) > 0 {
			s.until(10*time.Second, "membership", func() bool { return inSet(other, mover) })
		}
		return s.shardOf(other)
	},
	"resharding": func(s *sim, p, other *simNode) []*simNode {
		s.moveOneKey(p, other)
		source, target := s.shardOf(p), s.shardOf(other)
		if successor := target[len(target)-1]; successor != other && s.rand.IntN(2) == 0 {
			s.setPersistence(successor, always)
			s.runUpTo(40 * time.Millisecond)
			_ = s.failover(successor, FailoverAgreed)
		}
		s.runUpTo(time.Second)
		return [][]*simNode{source, target, slices.Concat(source, target)}[s.rand.IntN(3)]
	},
	"resharding without an AOF": func(s *sim, p, other *simNode) []*simNode {
		s.clients.unchecked = true // the shard returns to its snapshots
		for _, n := range s.shardOf(p) {
			s.setPersistence(n, saveRules)
		}
		s.moveOneKey(p, other)
		s.runUpTo(2 * time.Second)
		return s.shardOf(p)
	},
	"promotion": func(s *sim, p, _ *simNode) []*simNode {
		shard := s.shardOf(p)
		for _, n := range shard[1:] {
			s.resynchronize(n, always)
		}
		s.until(10*time.Second, "membership", func() bool { return inSet(p, shard[1]) && !p.m.self.rec.sync.pending })
		if s.rand.IntN(3) == 0 {
			_ = s.failover(shard[1], FailoverAgreed)
		} else {
			s.crash(p.i)
		}
		s.runUpTo(3 * time.Second)
		return shard
	},
	"full resynchronization": func(s *sim, p, _ *simNode) []*simNode {
		shard := s.shardOf(p)
		s.resynchronize(shard[1], shard[1].files.persistence)
		s.runUpTo(time.Second)
		return shard
	},
}

func (s *sim) moveOneKey(from, to *simNode) {
	for key := 0; key < simKeys; key += 2 { // each shard keeps its odd keys
		if slot := slotOfKey(key); from.m.bound[slot] == from.m.self {
			s.moveKeys(from, to, slots.One(slot))
			return
		}
	}
}

// resynchronize restarts a replica without its files.
func (s *sim) resynchronize(n *simNode, p persistence) {
	s.crash(n.i)
	n.files = &simFiles{persistence: p, writtenAt: s.now}
	s.start(n.i)
	s.until(10*time.Second, "a full resynchronization", func() bool { return n.server.synced })
}

// restartAfter restarts whole shards right after a change of the topology. Only primaries are certain to have an AOF.
func (s *sim) restartAfter(change string) {
	var primaries []*simNode
	for _, i := range s.rand.Perm(len(s.nodes)) {
		if n := s.nodes[i]; n.m.self.primary() {
			s.setPersistence(n, always)
			primaries = append(primaries, n)
		} else if p := persistence(s.rand.IntN(int(persistences))); p == noPersistence && n.files != nil {
			n.files.persistence = p // its file grows older still
		} else {
			s.setPersistence(n, p)
		}
	}
	slices.SortStableFunc(primaries, func(a, b *simNode) int { return min(len(s.shardOf(b)), 2) - min(len(s.shardOf(a)), 2) })
	s.logf("%s in the shard of node %d", change, primaries[0].i)
	nodes := topologyChanges[change](s, primaries[0], primaries[1])
	s.runUpTo(200 * time.Millisecond)
	s.restartAll(nodes)
	s.repair()
	if s.clients.unchecked {
		s.clients.unchecked, s.clients.latest = false, [simKeys]*simWrite{}
		s.awaitWrites(5 * time.Second)
	}
}

// hasStrayKeys reports whether a node has keys of another shard's slots, or an open slot.
func (s *sim) hasStrayKeys() bool {
	return slices.ContainsFunc(s.nodes, func(n *simNode) bool {
		stray := n.server.filled()
		stray.Subtract(&n.m.shardPrimary().slots)
		return !stray.Empty() || len(n.m.importing) > 0
	})
}

func TestSimulationDataFiles(t *testing.T) {
	testrun.Tier2(t)
	changes := sortedKeys(topologyChanges)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1+int(seed%2))...)
		for _, i := range s.rand.Perm(len(changes)) {
			s.restartAfter(changes[i])
			s.until(5*time.Second, "no stray keys", func() bool { return !s.hasStrayKeys() })
		}
	})
}

// TestSimulationNoticesOutdatedFiles proves TestSimulationDataFiles: a server that trusts its files fails it.
func TestSimulationNoticesOutdatedFiles(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, change := range []string{"replica migration", "promotion", "resharding without an AOF"} {
		found := false
		for seed := uint64(1); seed <= 40 && !found; seed++ {
			s := newSyncSim(t, seed, 0, threeShards(1)...)
			s.clients.expectsBug, s.clients.trustsFiles = true, true
			s.restartAfter(change)
			s.run(2 * time.Second)
			found = s.clients.violation != "" || s.hasStrayKeys()
		}
		require.True(t, found, change)
	}
}
