package transfer

import (
	"errors"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/region"
	"clusternode/resp"
	"clusternode/slots"
)

// Import is a connection over which another primary sends slots.
type Import struct {
	m         *SlotMigration
	conn      SourceConn
	ended     atomic.Pointer[string] // why nothing more is accepted; nil while it runs
	hasKeys   atomic.Bool            // the source has begun to send keys
	finishing atomic.Bool            // the slots may have been claimed
	awaited   int64                  // the stream's offset when Slots.Ack last waited for replicas; owned by the connection
	paced     int64                  // the same for paceForStandbys
	streams   bool                   // the source has sent SIZES, so it knows busySuffix; owned by the connection
}

// refusal is the error for the source once the import has ended, and "" before.
func (imp *Import) refusal() string {
	if why := imp.ended.Load(); why != nil {
		return ImportEnded + ": " + *why
	}
	return ""
}

// ImportEnded begins the error reply to a source whose import has ended.
const ImportEnded = "ERR The import of these slots has ended"

// syncedReply answers the source when everything before it has run.
const syncedReply = "SYNCED "

// Establish is CLUSTER SYNCSLOTS ESTABLISH source name start end [start end ...]. It returns nil after an error reply.
func (s *Slots) Establish(x *core.Ctx, c SourceConn) *Import {
	if len(x.Args) < 7 {
		x.W.Error(resp.ErrSyntax)
		return nil
	}
	set, n, problem := core.ParseSlotRanges(x.Args[5:])
	if problem != "" || n != len(x.Args)-5 || len(x.Args[4]) > moveNameLen {
		x.W.Error(resp.ErrSyntax)
		return nil
	}
	now := time.Now().Unix()
	m := &SlotMigration{
		name: resp.Quoted(x.Args[4]), source: resp.Quoted(x.Args[3]), target: s.node.View().MyID(), slots: set,
		created: now, changed: now, state: "receiving-snapshot", failed: s.recordFailure,
	}
	m.times.created = time.Now().UnixMilli()
	m.times.started = m.times.created
	m.heard.Store(now)
	err := s.beginImport(m)
	begun := err == nil || onlyUnsaved(err)
	if err == nil {
		err = s.awaitClosed(&set)
	}
	if err == nil {
		err = s.clearSlots(&set) // of an earlier time
	}
	if err != nil && begun {
		_ = s.node.Do(func(mach *cluster.Machine, at time.Duration) error {
			mach.EndImport(at, &set)
			return nil
		}) // the first error is reported
	}
	if err != nil {
		x.W.Error(err.Error())
		return nil
	}
	s.slotMoves.mu.Lock()
	s.slotMoves.keep(m)
	s.slotMoves.mu.Unlock()
	s.log.Notice("Importing slots %s from node %s", rangesText(&set), m.source)
	imp := &Import{m: m, conn: c, awaited: s.repl.Stream.Offset()}
	s.imports.add(imp)
	m.imp.Store(imp)
	if s.importTasks.stopped(m.name) {
		s.EndImport(imp, cancelledByUser)
	}
	x.W.OK()
	return imp
}

// beginImport first waits until the node can keep the keys on disk. It also waits briefly if the slots have just left
// this node, and their keys are still kept for the standbys, or if its first in-sync set is not confirmed yet.
func (s *Slots) beginImport(m *SlotMigration) error {
	if s.files != nil {
		release, err := s.files.BeginImport(true)
		defer release()
		if err != nil {
			return err
		}
	}
	for end := time.Now().Add(min(s.patience(), s.timeout.Duration()/2)); ; {
		err := s.node.Do(func(mach *cluster.Machine, at time.Duration) error {
			var empty slots.Set
			for slot := range m.slots.All() {
				if s.ks.SlotSize(slot) == 0 {
					empty.Add(slot)
				}
			}
			mach.CloseImporting(at, m.source, &empty)
			return mach.Import(at, m.source, &m.slots)
		})
		passing := errors.Is(err, region.ErrKeysKept) || errors.Is(err, cluster.ErrTargetAsync)
		if !passing || time.Now().After(end) || !netx.Sleep(s.stopping, keptKeysPoll) {
			return err
		}
	}
}

// awaitClosed waits until no in-sync replica regards the slots as importing. It would keep the keys of a failed import.
func (s *Slots) awaitClosed(set *slots.Set) error {
	for end := time.Now().Add(s.patience()); s.node.View().Holds(firstSlot(set)); {
		if time.Now().After(end) || !netx.Sleep(s.stopping, takePoll/4) {
			return cluster.ErrMoveBusy
		}
	}
	return nil
}

// Admit checks a command of the source, which may use only the imported slots. It returns the error to reply with, or "".
// It may be called under slot locks.
func (s *Slots) Admit(imp *Import, keys []core.Key) string {
	if text := imp.refusal(); text != "" {
		return text
	}
	if s.repl.Replica.Load() {
		return ImportEnded
	}
	for i := range keys {
		if !imp.m.slots.Has(keys[i].Slot) {
			return ImportEnded
		}
		imp.hasKeys.Store(true)
	}
	return ""
}

// ExpectKeys records that keys are arriving. Call it before making room for them, so that nothing is evicted for the import.
func (imp *Import) ExpectKeys() { imp.hasKeys.Store(true) }

// Ack replies to CLUSTER SYNCSLOTS ACK mark at once.
func (imp *Import) Ack(x *core.Ctx) { imp.confirm(x, "") }

func (imp *Import) confirm(x *core.Ctx, suffix string) {
	imp.m.heard.Store(time.Now().Unix())
	x.W.SimpleString(syncedReply + resp.Quoted(x.Args[3]) + suffix)
}

// Finish is CLUSTER SYNCSLOTS FINISH mark. The caller holds no lock.
func (s *Slots) Finish(x *core.Ctx, imp *Import) {
	if err := s.finishImport(x, imp); err != nil {
		x.W.Error(err.Error())
		return
	}
	x.W.SimpleString(syncedReply + resp.Quoted(x.Args[3]))
}

const (
	// takePatience bounds the wait for another move to end, and for the replicas to have what
	// came. The source's clients wait meanwhile.
	takePatience = 500 * time.Millisecond
	takePoll     = time.Millisecond
)

// finishImport asks for the slots: all of their keys are here.
func (s *Slots) finishImport(x *core.Ctx, imp *Import) error {
	m, began := imp.m, time.Now()
	imp.finishing.Store(true)
	release := s.host.HoldWrites(&m.slots) // nobody empties the database now
	s.ks.Gate(func() {})
	s.tasks.Go(func() {
		s.awaitImport(m)
		release()
		s.releaseImport(imp)
	})
	m.enter("waiting-for-paused", "")
	imported := s.repl.Stream.Offset()
	s.host.AwaitReplicas(x, time.Now().Add(takePatience))
	if !s.host.AwaitCommit(time.Now().Add(takePatience)) {
		return cluster.Error("ERR The in-sync replicas or the AOF of the target did not confirm the imported keys in time")
	}
	for end := time.Now().Add(takePatience); ; time.Sleep(takePoll) {
		if text := imp.refusal(); text != "" {
			return cluster.Error(text)
		}
		err := s.node.Do(func(mach *cluster.Machine, at time.Duration) error { return mach.Take(at, m.source, &m.slots) })
		if err == nil {
			m.enter("failover-requested", "")
			// The state machine waits for the standbys itself, but it cannot tell the source why it gives up.
			return s.confirmStandbys(imp, imported, began.Add(s.patience()*3/4))
		}
		if !errors.Is(err, cluster.ErrMoveBusy) || time.Now().After(end) {
			return err
		}
	}
}

// awaitImport notes how an import ends: the machine says so by the slot table.
func (s *Slots) awaitImport(m *SlotMigration) {
	first := firstSlot(&m.slots)
	for {
		v := s.host.PublishedView()
		if in, held := v.Incoming, v.Held; (in == nil || !in.Has(first)) && (held == nil || !held.Has(first)) {
			if t := v.Table; t.Owner(first) == t.Myself() {
				m.enter(moveDone, "")
			} else {
				m.enter(moveFailed, "Slot ownership was not transferred")
			}
			return
		}
		if !netx.Sleep(s.stopping, takePoll) {
			return
		}
	}
}

func firstSlot(set *slots.Set) slots.Slot {
	for s := range set.All() {
		return s
	}
	return 0
}

// EndImport gives up an import whose source is gone, or whose keys are. If the slots have
// changed hands already, nothing happens.
func (s *Slots) EndImport(imp *Import, why string) {
	if !imp.ended.CompareAndSwap(nil, &why) || imp.m.Over() {
		return
	}
	s.tasks.Go(func() {
		defer s.releaseImport(imp)
		set := imp.m.slots
		_ = s.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.EndImport(now, &set)
			return nil
		}) // fails when the node ends: its next start does the same
		if in := s.node.View().Incoming; in == nil || !in.Has(firstSlot(&set)) {
			if t := s.node.View().Table; t.Owner(firstSlot(&set)) != t.Myself() && imp.m.enter(moveFailed, why) {
				s.log.Warning("The import of slots %s from node %s has ended: %s", rangesText(&set), imp.m.source, why)
			}
		}
	})
}

// EndOrphanedImports ends imports whose source has lost the slots. It may hang, so that its connection does not end.
func (s *Slots) EndOrphanedImports(v *cluster.View) {
	for _, m := range s.slotMoves.all() {
		imp, t := m.imp.Load(), v.Table
		if imp == nil || m.Over() {
			continue
		}
		if o := t.Owner(firstSlot(&m.slots)); o != slots.NoNode && o != t.Myself() && t.Node(o).ID != m.source {
			s.EndImport(imp, "the source no longer owns the slots")
		}
	}
}

// Flushed ends the moves of slots whose keys are gone; the world is stopped. The source finds
// out by its stream.
func (s *Slots) Flushed() {
	for _, m := range s.slotMoves.all() {
		if imp := m.imp.Load(); imp != nil && !m.Over() {
			s.EndImport(imp, "the data was flushed")
		}
	}
}

// clearSlots deletes the keys of the slots. After an error, some keys remain.
func (s *Slots) clearSlots(set *slots.Set) error {
	if host, ok := s.host.(interface{ TryClearSlots(*slots.Set) error }); ok {
		return host.TryClearSlots(set)
	}
	s.host.ClearSlots(set)
	return nil
}
