package server

import (
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/command"
	"clusternode/replication"
	"clusternode/resp"
	"clusternode/slots"
)

// slotImport is a connection over which another primary sends slots.
type slotImport struct {
	m         *slotMove
	conn      *conn
	ended     atomic.Pointer[string] // why nothing more is accepted; nil while it runs
	hasKeys   atomic.Bool            // the source has begun to send keys
	finishing atomic.Bool            // the slots may have been claimed
}

// refusal is the error for the source once the import has ended, and "" before.
func (imp *slotImport) refusal() string {
	if why := imp.ended.Load(); why != nil {
		return errImport + ": " + *why
	}
	return ""
}

const (
	errNoImport = "ERR No slot import is in progress on this connection"
	errImport   = "ERR The import of these slots has ended"
)

// handleSyncSlots is CLUSTER SYNCSLOTS, which only nodes send.
func (s *Server) handleSyncSlots(x *command.Ctx) {
	c := connOf(x)
	switch sub := strings.ToLower(string(x.Args[2])); {
	case x.C.Has(command.ClientInExec):
		x.W.Error(resp.ErrNotInMulti)
	case sub == "establish" && s.recovering():
		x.W.Error(resp.ErrLoading)
	case sub == "establish":
		s.establishImport(x, c)
	case c.imports == nil:
		x.W.Error(errNoImport)
	case sub == "ack" && len(x.Args) == 4:
		c.imports.m.heard.Store(time.Now().Unix())
		x.W.SimpleString(syncedReply + resp.Quoted(x.Args[3]))
	case sub == "finish" && len(x.Args) == 4:
		if err := s.finishImport(x, c.imports); err != nil {
			x.W.Error(err.Error())
			return
		}
		x.W.SimpleString(syncedReply + resp.Quoted(x.Args[3]))
	default:
		x.W.Error(resp.ErrSyntax)
	}
}

// syncedReply answers the source when everything before it has run.
const syncedReply = "SYNCED "

// establishImport is CLUSTER SYNCSLOTS ESTABLISH source name start end [start end ...].
func (s *Server) establishImport(x *command.Ctx, c *conn) {
	if len(x.Args) < 7 || c.imports != nil {
		x.W.Error(resp.ErrSyntax)
		return
	}
	set, n, problem := command.ParseSlotRanges(x.Args[5:])
	if problem != "" || n != len(x.Args)-5 || len(x.Args[4]) > moveNameLen {
		x.W.Error(resp.ErrSyntax)
		return
	}
	now := time.Now().Unix()
	m := &slotMove{
		name: resp.Quoted(x.Args[4]), source: resp.Quoted(x.Args[3]), target: s.bus.node.View().MyID(), slots: set,
		created: now, changed: now, state: "receiving-snapshot",
	}
	m.heard.Store(now)
	err := s.bus.node.Do(func(mach *cluster.Machine, at time.Duration) error { return mach.Import(at, m.source, &set) })
	if err != nil {
		x.W.Error(err.Error())
		return
	}
	s.clearSlots(&set, func(slots.Slot) bool { return true }) // of an earlier time
	s.slotMoves.mu.Lock()
	s.slotMoves.keep(m)
	s.slotMoves.mu.Unlock()
	s.log.Notice("Importing slots %s from node %s", rangesText(&set), m.source)
	c.imports = &slotImport{m: m, conn: c}
	s.memory.imports.add(c.imports)
	m.imp.Store(c.imports)
	c.Flags |= command.ClientImports
	x.W.OK()
}

// routeImport lets the source of an import write to its slots.
func (w *worker) routeImport(c *conn) string {
	if text := c.imports.refusal(); text != "" {
		return text
	}
	if w.s.repl.Replica.Load() {
		return errImport
	}
	for i := range w.cx.Keys {
		if !c.imports.m.slots.Has(w.cx.Keys[i].Slot) {
			return errImport
		}
		c.imports.hasKeys.Store(true)
	}
	return ""
}

const (
	// takePatience bounds the wait for another move to end, and for the replicas to have what
	// came. The source's clients wait meanwhile.
	takePatience = 500 * time.Millisecond
	takePoll     = time.Millisecond
)

// finishImport asks for the slots: all of their keys are here.
func (s *Server) finishImport(x *command.Ctx, imp *slotImport) error {
	m := imp.m
	imp.finishing.Store(true)
	release := s.slotMoves.holds.hold(&m.slots) // nobody empties the database now
	s.ks.Gate(func() {})
	s.tasks.Go(func() {
		s.awaitImport(m)
		release()
		s.releaseImport(imp)
	})
	m.enter("waiting-for-paused", "")
	s.awaitCopies(workerOf(x), time.Now().Add(takePatience))
	for end := time.Now().Add(takePatience); ; time.Sleep(takePoll) {
		if text := imp.refusal(); text != "" {
			return cluster.Error(text)
		}
		err := s.bus.node.Do(func(mach *cluster.Machine, at time.Duration) error { return mach.Take(at, m.source, &m.slots) })
		if !errors.Is(err, cluster.ErrMoveBusy) || time.Now().After(end) {
			if err == nil {
				m.enter("failover-requested", "")
			}
			return err
		}
	}
}

// awaitCopies waits until the replicas have what is in the stream, so that the keys outlive
// this node.
func (s *Server) awaitCopies(w *worker, end time.Time) {
	have := &ackWait{Waiter: replication.Waiter{Offset: s.repl.Stream.Offset()}}
	w.asksFrom = max(w.asksFrom, have.Offset+1)
	w.askAcks()
	for s.repl.acks.count(have) < s.repl.acks.joined() && time.Now().Before(end) {
		time.Sleep(takePoll)
	}
}

// awaitImport notes how an import ends: the machine says so by the slot table.
func (s *Server) awaitImport(m *slotMove) {
	first := firstSlot(&m.slots)
	for {
		v := s.bus.latest.Load()
		if in := v.Incoming; in == nil || !in.Has(first) {
			if t := s.table.Load(); t.Owner(first) == t.Myself() {
				m.enter(moveDone, "")
			} else {
				m.enter(moveFailed, "Slot ownership was not transferred")
			}
			return
		}
		select {
		case <-time.After(takePoll):
		case <-s.life.stopping:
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

// endImport gives up an import whose source is gone, or whose keys are. If the slots have
// changed hands already, nothing happens.
func (s *Server) endImport(imp *slotImport, why string) {
	if !imp.ended.CompareAndSwap(nil, &why) || imp.m.over() {
		return
	}
	s.tasks.Go(func() {
		defer s.releaseImport(imp)
		set := imp.m.slots
		_ = s.bus.node.Do(func(m *cluster.Machine, now time.Duration) error {
			m.EndImport(now, &set)
			return nil
		}) // fails when the node ends: its next start does the same
		if in := s.bus.node.View().Incoming; in == nil || !in.Has(firstSlot(&set)) {
			if t := s.bus.node.View().Table; t.Owner(firstSlot(&set)) != t.Myself() && imp.m.enter(moveFailed, why) {
				s.log.Warning("The import of slots %s from node %s has ended: %s", rangesText(&set), imp.m.source, why)
			}
		}
	})
}

// endOrphanedImports ends imports whose source has lost the slots. It may hang, so that its connection does not end.
func (s *Server) endOrphanedImports(v *cluster.View) {
	for _, m := range s.slotMoves.all() {
		imp, t := m.imp.Load(), v.Table
		if imp == nil || m.over() {
			continue
		}
		if o := t.Owner(firstSlot(&m.slots)); o != slots.NoNode && o != t.Myself() && t.Node(o).ID != m.source {
			s.endImport(imp, "the source no longer owns the slots")
		}
	}
}

// flushedMoves ends the moves of slots whose keys are gone; the world is stopped. The source finds
// out by its stream.
func (s *Server) flushedMoves() {
	for _, m := range s.slotMoves.all() {
		if imp := m.imp.Load(); imp != nil && !m.over() {
			s.endImport(imp, "the data was flushed")
		}
	}
}
