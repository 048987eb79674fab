package server

import (
	"hash/crc32"
	"math"
	"sync/atomic"
	"time"

	"clusternode/cluster"
)

// The node's part in failovers of its cluster. Who becomes primary the machine of package
// cluster decides; here the table that says so takes effect, writes are held back for a
// replica that takes over, and a node that is about to stop hands its slots over.

// fence reads until when the node may serve its slots, on the clock of w.last. It is asked
// after every wait.
func (w *worker) fence() {
	w.leased = math.MaxInt64
	if w.s.bus != nil {
		w.leased = w.last + int64(w.s.bus.node.Leased())
	}
}

// leases reports whether the node may serve its slots at w.last. A process that stood still
// may have lost them meanwhile, wherever it was: so commands look after their input was
// read, and replies before they leave.
func (w *worker) leases() bool {
	if w.last >= w.leased {
		w.fence() // there may be news
	}
	return w.last < w.leased
}

// outlived reports whether replies that are about to leave may have been another node's to
// give when their commands ran. Their client hears nothing, as if the node had died.
func (w *worker) outlived() bool {
	owed := w.owes
	w.owes = false
	return owed && w.last >= w.leased && (!w.leases() || w.s.busReplica())
}

// published is told of each view by the driver of the bus.
func (b *bus) published(v *cluster.View) {
	was := b.latest.Swap(v)
	if was == nil {
		was = v
	}
	b.s.slotMoves.holds.between(was.Held, v.Held)
	b.s.ks.Hide(v.Hidden)
	b.s.endOrphanedImports(v)
	defer b.s.slotMoves.holds.between(nil, v.Held)
	if b.s.repl.Replica.Load() && !v.IsReplica() {
		// The slots are this node's as soon as it takes writes; see followTopology.
		b.topologyChanged()
		return
	}
	b.apply()
	b.topologyChanged()
}

// apply puts the latest table into effect.
func (b *bus) apply() {
	b.applying.Lock()
	defer b.applying.Unlock()
	b.s.tableChanged(b.latest.Load().Table)
}

// clusterData is what the node tells the cluster of its data.
func (s *Server) clusterData() cluster.Data {
	loading := !s.isLoaded() || denial(s.denials.Load())&denyLoading != 0 // first: the end of a load changes ID and offset
	id := s.repl.Identity()
	d := cluster.Data{Offset: s.repl.Stream.Offset(), Loading: loading}
	name := lastWrittenID(id, d.Offset)
	d.History, d.Next = crc32.ChecksumIEEE([]byte(name)), crc32.ChecksumIEEE([]byte(id.ID))
	if !s.repl.Replica.Load() {
		return d
	}
	l := &s.link
	joined := l.get() == linkConnected || l.downSince.Load() != 0
	d.Synced = l.resumes.Load() && (d.Offset > 0 || joined)
	if host, port, ok := s.followed(); ok && joined {
		d.FromPrimary = s.isBusPrimary(host, port)
	}
	if !d.Synced {
		d.Offset = 0
	}
	d.Silence = s.dataAge()
	return d
}

// historyBegins lets the cluster know of a new history before long: after a crash the node has to know whose data goes on
// from its own.
func (b *bus) historyBegins() {
	if b == nil {
		return
	}
	b.s.tasks.Go(func() {
		_ = b.node.Do(func(m *cluster.Machine, _ time.Duration) error {
			m.SetData(b.s.clusterData())
			return nil
		}) // fails when the node ends
	})
}

// hold holds clients' writes back, so that a replica can take over without a loss, and
// lets it know where the stream ends.
func (b *bus) hold(p *cluster.Pause) {
	s := b.s
	s.pause.hold(pauseFailover)
	b.holds.Reset(p.For) // not until a time of day: that may jump, and a write would be lost
	s.tasks.Go(func() {
		var end cluster.Position
		s.ks.Gate(func() { end = s.clusterData().End() }) // what was under way is in it
		_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.Paused(now, p, end)
			return nil
		}) // fails when the node ends: nobody waits then
	})
}

// awaitEvery is how often a replica that takes over looks whether it has everything, and
// awaitMost for how long. awaitNews is how long a node whose replicas have all gone waits to hear
// that one of them is the primary now.
const (
	awaitEvery = time.Millisecond
	awaitMost  = 10 * time.Second
	awaitNews  = 300 * time.Millisecond
)

// await tells the machine when the node's data has reached a position.
func (b *bus) await(p cluster.Position) {
	s := b.s
	s.tasks.Go(func() {
		look := time.NewTicker(awaitEvery)
		defer look.Stop()
		for end := time.Now().Add(awaitMost); !s.clusterData().Has(p); {
			select {
			case <-look.C:
			case <-s.life.stopping:
				return
			}
			if time.Now().After(end) {
				return
			}
		}
		_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.SetData(s.clusterData())
			m.Reached(now)
			return nil
		}) // as above
	})
}

// handOver lets a replica take the place of this node, which is about to stop, and waits
// for that, for a few node timeouts at most, and while there are replicas: the whole cluster may
// be stopping. Without it the others would have to notice. It reports false if abort came first.
func (b *bus) handOver(abort <-chan struct{}) bool {
	s, asked := b.s, false
	err := b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		m.SetData(s.clusterData())
		asked = m.HandOver(now)
		return nil
	})
	if err != nil || !asked {
		return true
	}
	look := time.NewTicker(awaitEvery)
	defer look.Stop()
	followed := time.Now()
	var seen *cluster.View
	for end := followed.Add(2 * time.Duration(s.cfg.Int("cluster-node-timeout")) * time.Millisecond); !b.node.View().IsReplica(); {
		select {
		case <-look.C:
		case <-abort:
			return false
		case <-s.life.stopping:
			return true
		}
		if v := b.node.View(); v != seen {
			seen = v
			if !b.continueHandOver() {
				s.log.Notice("No replica is eligible for failover.")
				return true
			}
		}
		now := time.Now()
		if s.replicaCount() > 0 {
			followed = now
		}
		if now.After(end) || now.Sub(followed) > awaitNews {
			s.log.Warning("Timed out waiting for a replica to be promoted.")
			return true
		}
	}
	s.log.Notice("Failover completed: a replica was promoted.")
	return true
}

// continueHandOver reports whether a replica has taken over or still may.
func (b *bus) continueHandOver() bool {
	var possible atomic.Bool // Do returns early when the node stops
	_ = b.node.Do(func(m *cluster.Machine, now time.Duration) error {
		possible.Store(m.ContinueHandOver(now))
		return nil
	})
	return possible.Load()
}

// AwaitPromotion waits until a node that has become a primary in its cluster accepts writes.
// CLUSTER FAILOVER TAKEOVER calls it before it replies. The world must not be stopped.
func (s *Server) AwaitPromotion() {
	for s.isLoaded() && !s.ending() && !s.busReplica() {
		if !s.repl.Replica.Load() {
			s.bus.apply()
			return
		}
		time.Sleep(awaitEvery)
	}
}
