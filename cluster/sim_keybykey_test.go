package cluster

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// roamingKey is a key whose slot a tool migrates key by key, back and forth between two shards. Its one client sets,
// deletes and reads it, and follows ASK. sim_migrate_keys_test.go has the servers' part.
type roamingKey struct {
	s        *sim
	key      int
	slot     slots.Slot
	from, to string // shard IDs
	moves    int    // that have finished
	resting  bool   // the tool begins no further migration

	possible []*simWrite // the last confirmed value, and those of later writes without a reply; nil is a deletion
	command  int         // counts the client's commands; it ignores replies to earlier ones

	lastStep migrationStep
	onStep   func(step migrationStep) // may be nil
	without  safeguard
}

// migrationStep is a moment in the migration of a slot.
type migrationStep string

var migrationSteps = []migrationStep{
	"importing", "opening", "migrating", "sent", "restored", "confirmed", "deleted",
	"offered", "asked", "released", "claimed", "owned",
}

// safeguard is a rule that a test leaves out, to show that the client notices it.
type safeguard string

const (
	holdOpenings safeguard = "an opening is committed first"
	holdAsk      safeguard = "ASK waits for the commit"
	settling     safeguard = "copies are deleted"
	fencing      safeguard = "late requests are refused"
)

func (s *sim) roam(key int, from, to *simNode) *roamingKey {
	k := &roamingKey{s: s, key: key, slot: slotOfKey(key), from: from.m.self.rec.Shard, to: to.m.self.rec.Shard}
	s.clients.roaming[key] = true
	s.run(100 * time.Millisecond)
	k.possible, s.clients.latest[key] = []*simWrite{from.server.values[key]}, nil
	k.runClient()
	k.runTool()
	k.runSettling()
	return k
}

func (k *roamingKey) step(step migrationStep) {
	if step != k.lastStep {
		k.s.logf("slot %d: %s", k.slot, step)
	}
	k.lastStep = step
	if k.onStep != nil {
		k.onStep(step)
	}
}

func (k *roamingKey) violate(format string, args ...any) {
	c := k.s.clients
	if c.violation == "" {
		c.violation = fmt.Sprintf(format, args...)
	}
	if !c.expectsBug {
		k.s.fatalf("%s", c.violation)
	}
}

// awake reports whether a server is running as a primary.
func (s *sim) awake(v *simServer) bool {
	n := v.n
	return n.m != nil && n.server == v && s.now >= n.paused && v.follows == "" && !v.loading && !n.view.IsReplica()
}

// primaryIn returns one of the nodes that regard themselves as the primary of a shard, or nil.
func (s *sim) primaryIn(shard string) *simNode {
	for _, i := range s.rand.Perm(len(s.nodes)) {
		if n := s.nodes[i]; s.awake(n.server) && n.m.self.rec.Shard == shard {
			return n
		}
	}
	return nil
}

func (k *roamingKey) runClient() {
	s := k.s
	k.command++
	command := k.command
	next := func() {
		if k.command == command {
			k.runClient()
		}
	}
	s.after(150*time.Millisecond, next)
	s.after(s.delay(), func() {
		n := s.primaryIn([]string{k.from, k.to}[s.rand.IntN(2)])
		if n != nil {
			k.send(n.server, command, s.rand.IntN(4), false, next)
		}
	})
}

// send runs SET for kind 0, DEL for kind 1, and otherwise GET.
func (k *roamingKey) send(v *simServer, command, kind int, asking bool, next func()) {
	s, write := k.s, kind < 2
	verdict, target := k.route(v, write, asking)
	if k.command != command || verdict != slots.Serve && verdict != slots.Ask {
		next()
		return
	}
	if verdict == slots.Ask {
		follow := func() { s.after(s.delay(), func() { k.send(target.server, command, kind, true, next) }) }
		if k.without == holdAsk {
			follow()
		} else {
			k.afterCommit(v, follow)
		}
		return
	}
	before := v.values[k.key]
	after := before
	if write {
		after = []*simWrite{{number: command}, nil}[kind]
		s.logf("node %d writes %d to key %d", v.n.i, after.value(), k.key)
		v.write(k.key, after)
	}
	expected := slices.Contains(k.possible, before)
	if write {
		k.possible = append(k.possible, after)
	}
	k.afterCommit(v, func() {
		if k.command != command {
			return
		}
		if !expected {
			k.violate("node %d has %d for key %d, which was lost or revived", v.n.i, before.value(), k.key)
		}
		k.possible, s.clients.acked[k.key] = []*simWrite{after}, s.now
		next()
	})
}

// runTool does what redis-cli does, and starts again with the new primary after a failover.
func (k *roamingKey) runTool() {
	s := k.s
	s.after(s.delay(), k.runTool)
	source, target := s.primaryIn(k.from), s.primaryIn(k.to)
	if source == nil || target == nil {
		return
	}
	sourceID, targetID := source.id(), target.id()
	do := func(n *simNode, step migrationStep, f func(*Machine) error) bool {
		err := errors.New("stopped")
		if s.call(n, func(m *Machine) { err = f(m) }); err == nil {
			k.step(step)
		}
		return err == nil
	}
	switch t, m := target.m, source.m; {
	case t.bound[k.slot] == t.self && !target.view.Holds(k.slot) && t.leased():
		if !k.resting {
			s.logf("slot %d has migrated to node %d", k.slot, target.i)
			k.from, k.to = k.to, k.from
			k.moves++
			k.step("owned")
		}
	case t.migration.incoming.claimsNewSlots():
		k.step("claimed")
	case m.migration.outgoing.released(k.slot):
		k.step("released")
	case t.importing[k.slot] == nil:
		v := target.server
		if v.commits.Offset() < min(v.commits.LastWrite(uint16(k.slot)), v.end()) {
			return
		}
		keys := 0
		if v.values[k.key] != nil {
			keys = 1
		}
		do(target, "importing", func(m *Machine) error { return m.SetSlotImporting(s.now, k.slot, sourceID, keys) })
	case m.migrating[k.slot] == nil:
		k.step("opening")
		do(source, "migrating", func(m *Machine) error { return m.SetSlotMigrating(s.now, k.slot, targetID) })
	case source.server.guarded[k.key] || s.rand.IntN(4) > 0: // the client gets some time
	case source.server.values[k.key] != nil:
		k.migrate(source.server, target.server)
	default:
		s.call(target, func(m *Machine) {
			if m.SetSlotNode(s.now, k.slot, targetID, 0) == nil {
				s.fatalf("node %d takes slot %d without a majority", target.i, k.slot)
			}
		})
		if do(source, "offered", func(m *Machine) error { return m.OfferOpen(s.now, k.slot, targetID) }) {
			do(target, "asked", func(m *Machine) error { return m.TakeOpen(s.now, k.slot) })
		}
	}
}

// finish repairs the cluster, and lets the tool end its migration.
func (k *roamingKey) finish() {
	s := k.s
	s.endFaults()
	moves := k.moves
	s.until(40*time.Second, "two more migrations", func() bool { return k.moves >= moves+2 })
	k.resting = true
}

// failPrimary makes a primary fail over or restart, in one of the ways that the guarantee covers.
func (s *sim) failPrimary(p *simNode) {
	switch how := s.rand.IntN(6); how {
	case 0:
		s.crashWith(p, 0)
	case 1:
		s.crashWith(p, s.rand.Float64())
		s.start(p.i)
	case 2:
		s.isolate(p)
	case 3:
		s.logf("node %d is stopped", p.i)
		p.paused = s.now + 2500*time.Millisecond
	default:
		_ = s.failover(s.replicasOf(p)[0], FailoverMode(how-4))
	}
}

// failAtStep returns what the client has noticed when one side fails at a step.
func failAtStep(t *testing.T, seed uint64, at migrationStep, side int, without safeguard) string {
	s := newSyncSim(t, seed, 0, threeShards(1)...)
	s.clients.expectsBug = without != ""
	k, failed := s.roam(1, s.nodes[0], s.nodes[1]), false
	k.without = without
	k.onStep = func(step migrationStep) {
		if step != at {
			return
		}
		k.onStep = nil
		p := s.primaryIn([]string{k.from, k.to}[side])
		replica := s.replicasOf(p)[0]
		replica.lagging = s.rand.IntN(2) == 0
		if s.rand.IntN(2) == 0 {
			s.drops = func(from, to *simNode, k kind) bool { return from == p && k == kindOpenSlots }
		}
		s.after(300*time.Millisecond, func() { replica.lagging, s.drops = false, nil })
		s.after(time.Duration(s.rand.IntN(2)*s.rand.IntN(250))*time.Millisecond, func() {
			s.failPrimary(p)
			failed = true
		})
	}
	s.until(60*time.Second, "the step", func() bool { return failed })
	s.run(3 * time.Second)
	if without == "" {
		k.finish()
		s.until(10*time.Second, "the end", s.noOpenSlots)
		s.repair()
	}
	return s.clients.violation
}

// TestSimulationKeyByKeySteps: a side fails at each step of a key-by-key migration in sync mode. The sides
// alternate with the seed.
func TestSimulationKeyByKeySteps(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for i, step := range migrationSteps {
			failAtStep(t, seed<<8|uint64(i), step, (int(seed)+i)%2, "")
		}
	})
}

// TestSimulationKeyByKeyChaos migrates two slots in opposite directions during all faults.
func TestSimulationKeyByKeyChaos(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, int(seed/2%3/2), threeShards(1+int(seed%2))...)
		keys := []*roamingKey{s.roam(1, s.nodes[0], s.nodes[1]), s.roam(7, s.nodes[1], s.nodes[0])}
		s.syncChaos()
		for _, k := range keys {
			k.finish()
		}
		s.until(10*time.Second, "the end", s.noOpenSlots)
		s.repair()
	})
}

// TestSimulationNoticesMissingSafeguards proves the client of a roaming key.
func TestSimulationNoticesMissingSafeguards(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for without, at := range map[safeguard]migrationStep{
		holdOpenings: "opening", holdAsk: "deleted", settling: "restored", fencing: "sent",
	} {
		seed := uint64(0)
		for ; failAtStep(t, seed, at, 0, without) == ""; seed++ {
			require.Less(t, seed, uint64(100), without)
		}
		t.Logf("%s: seed %d", without, seed)
	}
}
