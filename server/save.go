package server

import (
	"bytes"

	"clusternode/command"
	"clusternode/resp"
)

const (
	errSaving  = "ERR Background save already in progress"
	errRewrite = "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible."
)

// handleSave is SAVE: the client waits for the file; nobody else does.
func (s *Server) handleSave(x *command.Ctx) {
	if s.snaps.SavingRDB() {
		x.W.Error(errSaving)
		return
	}
	if s.snaps.SaveCommand() != nil {
		x.W.Error("ERR")
		return
	}
	x.W.OK()
}

// handleBgsave is BGSAVE [SCHEDULE]; the world is stopped. Inside EXEC the
// snapshot is of the moment after it.
func (s *Server) handleBgsave(x *command.Ctx) {
	schedule := len(x.Args) > 1
	if schedule && (len(x.Args) > 2 || !bytes.EqualFold(x.Args[1], []byte("schedule"))) {
		x.W.Error(resp.ErrSyntax)
		return
	}
	busy := s.snaps.Running()
	if s.snaps.SavingRDB() {
		x.W.Error(errSaving)
		return
	}
	if busy && !schedule && !x.C.Has(command.ClientInExec) {
		x.W.Error(errRewrite)
		return
	}
	if busy || x.C.Has(command.ClientInExec) {
		s.snaps.SaveInBackground(false)
		x.W.SimpleString("Background saving scheduled")
		return
	}
	s.snaps.SaveInBackground(true)
	x.W.SimpleString("Background saving started")
}

// handleLastsave is LASTSAVE.
func (s *Server) handleLastsave(x *command.Ctx) { x.W.Int(s.snaps.Stats().LastSave) }

// saveHandlers are the handlers of snapshots and files.
func (s *Server) saveHandlers() map[string]command.Handler {
	return map[string]command.Handler{
		"save":         s.handleSave,
		"bgsave":       s.handleBgsave,
		"lastsave":     s.handleLastsave,
		"bgrewriteaof": s.handleBgrewriteaof,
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
	s.snaps.SaveFlushed()
}

// saveAfterReset replaces the RDB file of a replica whose keys CLUSTER RESET has removed. A node
// that restarted with the old file would claim the slots of those keys.
func (s *Server) saveAfterReset() {
	if s.snaps.HasSaveRules() {
		s.snaps.SaveInBackground(false)
	}
}
