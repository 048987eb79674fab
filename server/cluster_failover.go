package server

import (
	"math"
	"time"

	"clusternode/cluster"
	"clusternode/replication/replica"
)

// The node's part in failovers of its cluster. Who becomes primary the machine of package
// cluster decides; here the table that says so takes effect, writes are held back for a
// replica that takes over, and a node that is about to stop hands its slots over.

// fence reads until when the node may serve its slots, on the clock of w.last. It is asked
// after every wait.
func (w *worker) fence() {
	w.lease.until = math.MaxInt64
	if w.s.bus != nil {
		w.lease.until = w.last + int64(w.s.bus.Leased())
	}
}

// leases reports whether the node may serve its slots at w.last. A process that stood still
// may have lost them meanwhile, wherever it was: so commands look after their input was
// read, and replies before they leave.
func (w *worker) leases() bool {
	if w.last >= w.lease.until {
		if w.s.bus != nil && w.s.bus.node.AwaitLease() {
			w.tick() // waiting is not the command's time
		}
		w.fence() // there may be news
	}
	return w.last < w.lease.until
}

// outlived reports whether replies that are about to leave may have been another node's to
// give when their commands ran. Their client hears nothing, as if the node had died.
func (w *worker) outlived() bool {
	owed := w.lease.needed
	w.lease.needed = false
	return owed && w.last >= w.lease.until && (!w.leases() || w.s.busReplica())
}

// published is told of each view by the driver of the bus.
func (b *bus) published(v *cluster.View) {
	b.s.net.fanout.SetView(v)
	if b.s.net.proxy != nil {
		b.s.hub.Replays.SetView(v)
	}
	was := b.latest.Swap(v)
	if was == nil {
		was = v
	}
	if v.Resigns(was) {
		b.s.repl.link.Resign()
	}
	if v.Durability().Async() != was.Durability().Async() {
		b.s.repl.link.ModeChanged()
	}
	drain := &b.s.life.leaving.drain
	removed := drain.departure.observe(v)
	b.s.deny(denyRemoved, removed)
	if isOutside(v) && !isOutside(was) {
		drain.leaveCluster(b.latest.Load, b.s.sweepShardChannels, b.s.kill)
	}
	b.s.slotMoves.holds.Between(was.Held, v.Held)
	b.s.slotMoves.open.SetView(v)
	b.s.ks.Hide(v.Hidden)
	b.s.repl.primary.SetStandbys(v.Regions().Distant)
	b.s.scripting.tenants.SetAlone(v.KnownNodes() == 1)
	b.s.slotMoves.EndOrphanedImports(v)
	defer b.s.slotMoves.holds.Between(nil, v.Held)
	// Keys are never served without the rule of a primary: it begins before the table, and ends after it.
	if !v.IsReplica() {
		b.applyCommitRule(v)
	}
	b.apply()
	b.applyCommitRule(v)
	b.topologyChanged()
	b.s.slotMoves.FollowAutopilot(v)
	b.s.shared.Wake()
	b.s.repl.archive.Wake()
	if b.s.net.proxy != nil {
		b.s.net.proxy.SetView(v)
	}
}

// apply puts the latest table into effect. A table that promotes the node waits until followTopology has changed its
// role. The other nodes already redirect clients here then, so commands wait instead of being redirected back.
func (b *bus) apply() {
	b.applying.Lock()
	defer b.applying.Unlock()
	v := b.latest.Load()
	promoting := b.s.repl.Replica.Load() && !v.IsReplica()
	if !promoting {
		b.s.tableChanged(v.Table)
	}
	b.s.slotMoves.holds.SetPromoting(promoting)
}

// clusterData is what the node tells the cluster of its data.
func (s *Server) clusterData() cluster.Data {
	loading := !s.life.isLoaded() || denial(s.denials.Load())&denyLoading != 0 // first: the end of a load changes ID and offset
	receiving := s.repl.link.State() >= replica.Sync                           // before the offset, which is final only if the link was down
	promised := s.repl.link.Promised()                                         // before the offset and the divergence, which the queued commands change
	id := s.repl.Identity()
	d := cluster.Data{Offset: max(s.repl.Stream.Offset(), promised), Unapplied: promised != 0, Loading: loading, Edited: s.repl.link.Edited()}
	d.History, d.Next, d.Previous = cluster.HistoryOf(lastWrittenID(id, d.Offset)), cluster.HistoryOf(id.ID),
		cluster.HistoryOf(id.ID2)
	d.Unplaced = s.aof.unplaced.Load()
	d.PreviousEnd = max(id.Second-1, 0)
	d.Indexes = s.search.Indexer.State() // after Loading: the end of a load begins a build
	d.DiskWait, d.Dirty = s.diskWait(), s.snaps.FileLacksChanges()
	d.Proof, d.ConclusiveProof = s.aof.LoadedProof(), s.aof.ConclusiveProof()
	denied := denial(s.denials.Load())
	d.DiskError, d.SaveError = denied&denyAppend != 0, denied&(denyDisk|denyTopology) != 0
	d.ScriptRuns = s.scripting.longestScript(s.sinceStart())
	if end := s.snaps.SlowLoadEnd(); end.ID != "" {
		d.File = cluster.Position{History: cluster.HistoryOf(end.ID), Offset: end.Offset}
	}
	if !s.repl.Replica.Load() {
		d.Unsaved = !s.aof.Covers(id.Second - 1) // what it had when it was promoted
		return d
	}
	d.Loading = loading || s.repl.link.State() == replica.Sync && s.ks.Empty() // it then loads without replying LOADING
	d.Unsaved = !s.aof.Covers(d.Offset)
	host, port, follows := s.repl.link.Primary() // first, so that a new primary never comes with the previous link's state
	joined := s.repl.link.Joined()
	d.Diverged = s.repl.link.Diverged() != "" && !d.Edited
	d.Synced = s.repl.link.Resumes() && (d.Offset > 0 || joined)
	if follows && joined {
		d.FromPrimary = s.bus != nil && s.bus.IsPrimaryAddress(host, port)
	}
	if !d.Synced {
		d.Offset = 0
	}
	d.Receiving = receiving || s.repl.link.State() >= replica.Sync
	d.Differs = s.repl.Strayed.Load() || s.repl.Replaced.Load() || s.repl.link.Verifier().Status().Mismatch
	d.Silence = s.repl.link.DataAge()
	d.FullSyncs = s.repl.link.FullSyncs() // last, so that new data never comes with the old count
	return d
}

// AwaitPromotion waits until a node that has become a primary in its cluster accepts writes.
// CLUSTER FAILOVER TAKEOVER calls it before it replies. The world must not be stopped.
func (s *Server) AwaitPromotion() {
	for s.life.isLoaded() && !s.ending() && !s.busReplica() {
		if !s.repl.Replica.Load() {
			s.bus.apply()
			return
		}
		time.Sleep(time.Millisecond)
	}
}
