package server

import (
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/netx/pausing"
	"clusternode/migration/transfer"
	"clusternode/slots"
)

// transferHost is the node as package transfer sees it.
type transferHost struct{ s *Server }

func (h transferHost) ClusterEnabled() bool { return h.s.bus != nil }

func (h transferHost) Dialer(timeout time.Duration, tlsSwitch string) netx.Dialer {
	return h.s.dialer(timeout, tlsSwitch)
}

func (h transferHost) LogHandshakeFailure(what string, err error) {
	h.s.net.tls.LogHandshakeFailure(what, err)
}
func (h transferHost) HoldWrites(set *slots.Set) func() { return h.s.slotMoves.holds.Hold(set) }

func (h transferHost) SlotTable() *slots.Table       { return h.s.table.Load() }
func (h transferHost) PublishedView() *cluster.View  { return h.s.bus.latest.Load() }
func (h transferHost) MaxMemory() int64              { return h.s.lim.maxMemory.Load() }
func (h transferHost) ClearLostSlots(set *slots.Set) { h.s.clearRedundant(set, h.s.bus.isLost, false) }

// AwaitReplicas waits until the replicas have what is in the stream, so that the keys outlive this node. The AOF is
// fsynced meanwhile, so that little is left at the end of the import. The caller holds no lock.
func (h transferHost) AwaitReplicas(_ *core.Ctx, end time.Time) {
	have := h.s.aof.RequestSync()
	h.s.repl.primary.RequestAcks(have + 1)
	for !h.s.repl.primary.AllAcked(have) && time.Now().Before(end) {
		time.Sleep(time.Millisecond)
	}
}

// AwaitCommit also waits for the AOF or the import log, and for a second longer: the source is about to delete
// its copy.
func (h transferHost) AwaitCommit(end time.Time) bool {
	return h.s.awaitCommit(end) && h.s.aof.AwaitSync(end.Add(time.Second))
}

func (h transferHost) TryClearSlots(set *slots.Set) error { return h.s.bus.clearForImport(set) }

// ClearSlots only completes the released interface. Package transfer calls TryClearSlots.
func (h transferHost) ClearSlots(set *slots.Set) { _ = h.TryClearSlots(set) }

func (h transferHost) MaxLag() int64 {
	if hard, _, _ := h.s.lim.output(outlimit.Replica); hard > 0 {
		return max(hard, h.s.repl.primary.BacklogSize())
	}
	return 0
}

// initSlotMigrations enables slot migrations once the cluster bus runs.
func (s *Server) initSlotMigrations(libraries transfer.LibrarySource) {
	s.slotMoves.Init(transfer.Options{
		Keyspace: s.ks, Config: s.cfg, Log: s.log, Commands: s.env.Table, Repl: &s.repl.State, Snapshots: s.snaps,
		Node: s.bus.node, Host: transferHost{s}, Tasks: &s.tasks, Stopping: s.life.stopping,
		Libraries: libraries, Brake: s.net.fanout, Standbys: s.repl.primary, Files: &s.aof,
	})
	s.slotMoves.open.Init(transfer.OpenOptions{
		Log: s.log, Node: s.bus.node, Host: openHost{transferHost{s}}, Keys: &s.keyMoves,
		Brake: s.net.fanout, Files: &s.aof, Tasks: &s.tasks, Stopping: s.life.stopping,
	})
}

// migrateHost implements transfer.KeyHost.
type migrateHost struct {
	transferHost
	holds *pausing.Holds
}

func (h migrateHost) HoldWrites(set *slots.Set) func() { return h.holds.HoldForKeys(set) }

// migrateExecutor implements transfer.Executor.
type migrateExecutor struct {
	w *worker
	readmission
}

func (e migrateExecutor) InGate() bool { return e.w.inGate }

func (e migrateExecutor) Locked(set []slots.Slot, f func()) {
	w := e.w
	w.x.Enter()
	defer w.x.Leave()
	w.slots = append(w.slots[:0], set...)
	w.x.LockSlots(w.slots)
	w.tick()
	w.cx.Now = w.unixMillis()
	w.cx.Effects.Begin(w.propagates()) // a replica may have connected since the command began
	w.cx.PropagateNothing()
	f()
	w.cx.Effects.EndUnit()
	w.unlock()
	w.slots = w.slots[:0]
}

func (e migrateExecutor) Unlocked(f func()) {
	w := e.w
	if w.inGate {
		f()
		return
	}
	w.unlock()
	w.x.Leave()
	f()
	w.x.Enter()
	w.x.LockSlots(w.slots)
}

// readmission repeats the checks of route that a MIGRATE has outlived.
type readmission struct {
	x     *core.Ctx
	holds *pausing.Holds
	pause *pause
	table *atomic.Pointer[slots.Table]
}

// Readmit reads holds and pauses first, because they end after the table has changed.
func (r readmission) Readmit(slot slots.Slot) (paused, lost bool) {
	paused = r.holds.HandsOver(slot) || r.pause.holds(r.x.Now, r.x.Spec, connOf(r.x))
	t := r.table.Load()
	return paused, t != nil && t.Owner(slot) != t.Myself() && t.Importing(slot) == slots.NoNode
}
