package server

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/snapshot"
	"clusternode/resp"
)

// handleSave is SAVE: the client waits for the file; nobody else does.
func (s *Server) handleSave(x *core.Ctx) {
	switch err := s.snaps.SaveCommand(); err {
	case nil:
		x.W.OK()
	case snapshot.ErrSaving:
		x.W.Error(err.Error())
	default:
		x.W.Error("ERR")
	}
}

// handleBgsave is BGSAVE [SCHEDULE|CANCEL]; the world is stopped. Inside EXEC the
// snapshot is of the moment after it.
func (s *Server) handleBgsave(x *core.Ctx) {
	if len(x.Args) == 2 && bytes.EqualFold(x.Args[1], []byte("cancel")) {
		if status, err := s.snaps.CancelBgsave(); err != nil {
			x.W.Error(err.Error())
		} else {
			x.W.SimpleString(status)
		}
		return
	}
	schedule := len(x.Args) > 1
	if schedule && (len(x.Args) > 2 || !bytes.EqualFold(x.Args[1], []byte("schedule"))) {
		x.W.Error(resp.ErrSyntax)
		return
	}
	switch started, err := s.snaps.BgsaveCommand(schedule, x.C.Has(core.ClientInExec)); {
	case err != nil:
		x.W.Error(err.Error())
	case started:
		x.W.SimpleString("Background saving started")
	default:
		x.W.SimpleString("Background saving scheduled")
	}
}

// handleLastsave is LASTSAVE.
func (s *Server) handleLastsave(x *core.Ctx) { x.W.Int(s.snaps.Stats().LastSave) }

// saveHandlers are the handlers of snapshots and files.
func (s *Server) saveHandlers() map[string]core.Handler {
	unlessExiting := func(handle core.Handler) core.Handler {
		return func(x *core.Ctx) {
			if s.life.leaving.exiting() {
				x.W.Error(errExiting)
				return
			}
			handle(x)
		}
	}
	return map[string]core.Handler{
		"save":         unlessExiting(s.handleSave),
		"bgsave":       unlessExiting(s.handleBgsave),
		"lastsave":     s.handleLastsave,
		"bgrewriteaof": unlessExiting(s.handleBgrewriteaof),
	}
}

// saveIfFlushed writes the RDB file that FLUSHALL asked for. It runs under the gate after the
// whole command or transaction, so the file never holds part of a transaction.
func (w *worker) saveIfFlushed() {
	s := w.s
	if !s.snaps.FlushPending() || s.scripting.abandoned.Load() {
		return
	}
	w.appendEffects() // the replication offset in the file must include the flush
	defer s.life.watchdog.FileIO()()
	s.snaps.SaveFlushed()
}
