package cluster

import (
	"fmt"
	"testing"
	"time"

	"clusternode/internal/commit"
	"clusternode/internal/region"
	"clusternode/slots"
)

// Clients read and increment a few keys on every node that would serve them. Each write remembers the one that it
// replaced, so a history is linearizable if all replies of a key lie on one chain, and none is behind a reply that
// had been given when its command began.

const simKeys = 16

func slotOfKey(key int) slots.Slot { return slots.Slot(key * slots.Count / simKeys) }

type simWrite struct {
	previous *simWrite
	number   int
}

func (w *simWrite) value() int {
	if w == nil {
		return 0
	}
	return w.number
}

func (w *simWrite) next() *simWrite { return &simWrite{w, w.value() + 1} }

// includes reports whether o is w or one of the writes before it.
func (w *simWrite) includes(o *simWrite) bool {
	for w.value() > o.value() {
		w = w.previous
	}
	return w == o
}

// simReply is the reply to a command that has run.
type simReply struct {
	key     int
	value   *simWrite
	atLeast *simWrite // the key's latest reply when the command began
	write   bool
	checked bool
	needs   int64
	losses  uint32
	since   time.Duration
}

type simClients struct {
	latest    [simKeys]*simWrite
	acked     [simKeys]time.Duration // when a write was last acknowledged
	read      [simKeys]time.Duration // when a read was last answered
	roaming   [simKeys]bool          // the key has a client of its own, see roamingKey
	histories uint32

	unchecked   bool   // the cluster promises nothing now
	staleReads  bool   // in async mode, the old primary serves reads until it hears of a manual failover
	holdsNone   bool   // the fault of a server that replies at once
	readsAll    bool   // the fault of a server that allows all reads while it refuses writes
	trustsFiles bool   // the fault of a server that ignores the invariant of files.go
	expectsBug  bool   // a violation does not fail the test
	violation   string // the first one

	promotion region.Promotion           // nodes that have not learned of it promise nothing
	onAck     func(key int, w *simWrite) // may be nil
}

// newSyncSim makes a synchronous cluster of these shards, and waits until all replicas are in sync.
func newSyncSim(t *testing.T, seed uint64, minReplicas int, shards ...[]int) *sim {
	s := newSim(t, seed, 0)
	s.clients, s.synchronous, s.minInSync = new(simClients), true, minReplicas
	for _, shard := range shards {
		for range shard {
			s.add()
		}
	}
	s.dialPeers()
	s.serve()
	s.createShards(shards)
	s.awaitInSync()
	return s
}

// threeShards has nodes 0 to 2 as primaries, and 3 to 5 and then 6 to 8 as their replicas.
func threeShards(replicas int) (shards [][]int) {
	for i := range 3 {
		shards = append(shards, []int{i, i + 3, i + 6}[:1+replicas])
	}
	return shards
}

// serve runs the servers and their clients for ever.
func (s *sim) serve() {
	for _, n := range s.nodes {
		if v := n.server; n.m != nil && s.now >= n.paused && !v.loading {
			if s.followView(v); n.m == nil {
				continue
			}
			s.persist(n)
			s.replicate(v)
			for range 3 {
				s.command(v, s.rand.IntN(simKeys))
			}
			s.release(v)
		}
	}
	s.after(10*time.Millisecond, s.serve)
}

func (s *sim) serves(v *simServer, key int) bool {
	return s.servesReads(v, key) && !v.commits.Rule().Refuses
}

func (s *sim) servesReads(v *simServer, key int) bool {
	m, slot := v.n.m, slotOfKey(key)
	readable := !v.commits.Rule().Refuses || s.clients.readsAll || v.commits.Readable(v.commits.LastWrite(uint16(slot)))
	return v.follows == "" && m.bound[slot] == m.self && m.status.ok && s.leased(v.n) && readable &&
		(v.n.view.Held == nil || !v.n.view.Held.Has(slot))
}

// command runs a read, a write, or an expiration, which is a write that nobody waits for.
func (s *sim) command(v *simServer, key int) {
	if !s.servesReads(v, key) || s.clients.roaming[key] {
		return
	}
	c, kind := s.clients, s.rand.IntN(8)
	r := simReply{key: key, atLeast: c.latest[key], write: kind < 4, checked: !c.unchecked && (kind < 4 || !c.staleReads && s.now >= v.n.displacedUntil), needs: commit.Unknown, losses: v.commits.Losses(), since: s.now}
	r.checked = r.checked && v.n.m.doc.regions.Promotion >= c.promotion
	if r.write {
		if !v.impaired.takesWrites() || v.commits.Rule().Refuses {
			return
		}
		if s.now < v.n.held || s.unsaved(v.n) && v.n.files.persistence == always || v.n.m.migration.outgoing.slots.Has(slotOfKey(key)) {
			return
		}
		v.write(key, v.values[key].next())
	}
	if v.commits.Synchronous() && !c.holdsNone {
		r.needs = min(v.commits.LastWrite(uint16(slotOfKey(key))), v.end())
	}
	if v.commits.Rule().Refuses { // the check of Readable must suffice, without the barrier
		r.needs = commit.Unknown
	}
	if r.value = v.values[key]; kind != 0 {
		v.held = append(v.held, r)
	}
}

// release sends the replies that are committed, and drops those whose connection is closed.
func (s *sim) release(v *simServer) {
	committed, still := v.commits.Offset(), v.held[:0]
	for _, r := range v.held {
		switch {
		case r.needs != commit.Unknown && r.losses != v.commits.Losses():
		case r.needs <= committed:
			s.reply(v, r)
		case s.now-r.since < 2*v.n.cfg.NodeTimeout:
			still = append(still, r)
		}
	}
	v.held = still
	if v.follows == "" {
		v.acked = max(v.acked, int(min(committed, v.end())))
	}
}

func (s *sim) reply(v *simServer, r simReply) {
	c := s.clients
	latest := c.latest[r.key]
	if !r.write {
		c.read[r.key] = s.now
	} else {
		c.acked[r.key] = s.now
		if c.onAck != nil {
			c.onAck(r.key, r.value)
		}
		if r.needs != commit.Unknown && v.n.m.stage(v.id) == 0 { // restart recovery could not tell which data is newer
			s.fatalf("node %d acknowledges a write under a replication ID that it has not saved", v.n.i)
		}
	}
	switch {
	case !r.checked || c.unchecked:
	case r.value.includes(latest):
		c.latest[r.key] = r.value
	case (!latest.includes(r.value) || !r.value.includes(r.atLeast)) && c.violation == "":
		c.violation = fmt.Sprintf("node %d replies %d for key %d, which does not follow the reply %d", v.n.i, r.value.value(), r.key, latest.value())
		if !c.expectsBug {
			s.fatalf("%s", c.violation)
		}
	}
}

// crashWith ends a node that keeps a share of its stream: 1 with appendfsync always, and 0 without persistence.
func (s *sim) crashWith(n *simNode, share float64) {
	if n.m != nil {
		s.crash(n.i)
		s.logf("node %d keeps %.2f of its data", n.i, share)
		n.server.log = n.server.log[:int(share*float64(len(n.server.log)))]
	}
}

// mayLoseData reports whether another member of the node's confirmed set is certain to keep its data.
func (s *sim) mayLoseData(n *simNode) bool {
	p := s.byID(n.m.self.rec.Primary)
	if n.m.self.primary() {
		p = n
	}
	if p == nil || !p.m.self.owner() || !p.m.leased() || p.m.self.rec.sync.pending || p.m.sync.unconfirmed {
		return false
	}
	for _, o := range s.nodes {
		applied := len(o.server.queue) == 0 // a later crash would lose its queue
		if o != n && o.m != nil && applied && p.m.self.rec.sync.members.has(o.m.incarnation()) {
			return true
		}
	}
	return false
}

// awaitWrites waits until every key has acknowledged a write, and has been read.
func (s *sim) awaitWrites(within time.Duration) {
	began := s.now
	s.until(within, "writes to all keys", func() bool {
		for _, at := range s.clients.acked {
			if at <= began {
				return false
			}
		}
		return true
	})
}

// awaitInSync waits until every running node but the standbys is a member of a confirmed set, and all keys take writes.
func (s *sim) awaitInSync() {
	s.until(40*time.Second, "all nodes in sync", func() bool {
		for _, n := range s.nodes {
			if n.m != nil && !n.cfg.Witness && !n.m.doc.standby(n.m.self) && (!n.view.Durability().Member || n.view.Durability().Mode != "sync" || n.m.sync.shardSync().pending || n.m.migration.moving()) {
				return false
			}
		}
		return s.converged() && s.allOK()
	})
	s.awaitWrites(10 * time.Second)
}

// repair ends all faults and waits until the cluster is whole.
func (s *sim) repair() {
	s.endFaults()
	s.awaitInSync()
	s.checkEpochs()
}

func (s *sim) endFaults() {
	s.logf("healed")
	clear(s.cut)
	clear(s.mute)
	s.loss, s.repeat, s.fragile = 0, 0, 0
	for _, n := range s.nodes {
		if n.paused, n.full, n.lagging = 0, false, false; n.m == nil {
			s.start(n.i)
		}
	}
}

func (s *sim) isolate(nodes ...*simNode) {
	inside := map[*simNode]bool{}
	for _, n := range nodes {
		inside[n] = true
	}
	for _, n := range nodes {
		s.logf("node %d is isolated", n.i)
		for _, o := range s.nodes {
			if !inside[o] {
				s.setCut(n.i, o.i, true)
			}
		}
	}
}

// runUpTo lets a random time pass.
func (s *sim) runUpTo(d time.Duration) { s.run(time.Duration(s.rand.Int64N(int64(max(d, 1))))) }

// runUntil is until with steps that are shorter than any message takes.
func (s *sim) runUntil(d time.Duration, what string, ok func() bool) {
	for end := s.now + d; !ok(); s.run(500 * time.Microsecond) {
		if s.now >= end {
			s.fatalf("%s: not within %v", what, d)
		}
	}
}

func (s *sim) failover(n *simNode, mode FailoverMode) (err error) {
	s.logf("node %d gets CLUSTER FAILOVER, mode %d", n.i, mode)
	s.call(n, func(m *Machine) { err = m.Failover(s.now, mode) })
	return err
}

func modeOf(synchronous bool) Mode {
	if synchronous {
		return ModeSync
	}
	return ModeAsync
}

func (s *sim) setSynchronous(on bool, nodes ...*simNode) {
	for _, n := range nodes {
		n.cfg.Durability = modeOf(on)
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
}

func inSet(p, n *simNode) bool { return p.m.self.rec.sync.members.hasID(n.id()) }
