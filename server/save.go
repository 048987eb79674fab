package server

import (
	"bytes"
	"errors"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/errtext"
	"clusternode/resp"
)

// saving is what is known of dump files.
type saving struct {
	last   atomic.Int64 // unix s of the last good one, or of the start
	tried  atomic.Int64 // unix s when the last one was begun; 0: none was
	failed atomic.Bool  // so did the last one in the background
	took   atomic.Int64 // s that the last snapshot took; -1: there was none
	count  atomic.Int64 // rdb_saves
	base   atomic.Int64 // changes of the data before the last good one began
	queued atomic.Int64 // bytes of the longest queue of the last snapshot
	rules  atomic.Pointer[saveRules]

	flushPending bool         // guarded by the gate: see saveIfFlushed
	flushCancels atomic.Int64 // saves that FLUSHALL canceled
	gateSaves    atomic.Int64 // files written under the gate, which do not queue behind snapshots

	halt                        config.Var // stop-writes-on-bgsave-error
	version, compress, checksum config.Var // rdb-version, rdbcompression, rdbchecksum
	gradual                     config.Var // rdb-save-incremental-fsync
	delSync                     config.Var // rdb-del-sync-files
	saveDelay, loadDelay        config.Var // rdb-key-save-delay, key-load-delay
}

// bindSaving connects saving with the configuration.
func (s *Server) bindSaving(c *config.Config) {
	v := &s.saves
	v.last.Store(s.start.Unix())
	v.took.Store(-1)
	v.halt, v.gradual, v.delSync = c.Var("stop-writes-on-bgsave-error"), c.Var("rdb-save-incremental-fsync"), c.Var("rdb-del-sync-files")
	v.version, v.compress, v.checksum = c.Var("rdb-version"), c.Var("rdbcompression"), c.Var("rdbchecksum")
	v.saveDelay, v.loadDelay = c.Var("rdb-key-save-delay"), c.Var("key-load-delay")
	s.apply(func() error {
		v.rules.Store(parseSaveRules(c.Strings("save")))
		s.denyAfterFailure()
		return nil
	}, "save", "stop-writes-on-bgsave-error")
}

// denyAfterFailure makes the node refuse writes when it is to, since it cannot
// save, and take them again.
func (s *Server) denyAfterFailure() {
	v := &s.saves
	s.deny(denyDisk, v.failed.Load() && v.halt.True() && len(v.rules.Load().list) > 0)
}

// began notes that a file is begun in the background.
func (v *saving) began() {
	v.count.Add(1)
	v.tried.Store(time.Now().Unix())
}

// snapshotEnded notes how a snapshot ended.
func (s *Server) snapshotEnded(run *snapshotRun) {
	s.saves.took.Store(int64(time.Since(run.began) / time.Second))
	s.saves.queued.Store(run.peak.Load())
}

// fileEnded notes how a dump file ended.
func (s *Server) fileEnded(m *image, err error, background bool) {
	v := &s.saves
	given := errors.Is(err, errSnapshotCanceled) || errors.Is(err, errtext.ErrStopping)
	switch {
	case err == nil:
		v.base.Store(m.changes)
		v.last.Store(time.Now().Unix())
		v.failed.Store(false)
	case background && !given:
		v.failed.Store(true)
	}
	switch {
	case !background:
	case err == nil:
		s.log.Notice("Background saving terminated with success")
	case given:
		s.log.Warning("Background saving canceled")
	default:
		s.log.Warning("Background saving error")
	}
	s.denyAfterFailure()
}

// saveInBackground begins a dump file; when says at which moment: now needs the
// gate.
func (s *Server) saveInBackground(now bool) {
	r := &fileRequest{save: true, background: true, done: func(string, error) {}}
	if now {
		s.saveNowUnderGate(r)
		return
	}
	s.requestFile(r)
}

// saveNow writes a dump file and returns when it is there. The caller is neither
// an executor that has entered, nor under the gate.
func (s *Server) saveNow() error {
	end := make(chan error, 1)
	for {
		cancels := s.saves.flushCancels.Load()
		s.requestFile(&fileRequest{save: true, done: func(_ string, err error) { end <- err }})
		// Start again if another client's FLUSHALL canceled the save.
		if err := <-end; !errors.Is(err, errSnapshotCanceled) || cancels == s.saves.flushCancels.Load() {
			return err
		}
	}
}

const (
	errSaving  = "ERR Background save already in progress"
	errRewrite = "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible."
)

// handleSave is SAVE: the client waits for the file; nobody else does.
func (s *Server) handleSave(x *command.Ctx) {
	if s.savingRDB() {
		x.W.Error(errSaving)
		return
	}
	s.saves.count.Add(1)
	if s.saveNow() != nil {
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
	busy := s.snapshotRunning()
	if s.savingRDB() {
		x.W.Error(errSaving)
		return
	}
	if busy && !schedule && !x.C.Has(command.ClientInExec) {
		x.W.Error(errRewrite)
		return
	}
	if busy || x.C.Has(command.ClientInExec) {
		s.saveInBackground(false)
		x.W.SimpleString("Background saving scheduled")
		return
	}
	s.saveInBackground(true)
	x.W.SimpleString("Background saving started")
}

// handleLastsave is LASTSAVE.
func (s *Server) handleLastsave(x *command.Ctx) { x.W.Int(s.saves.last.Load()) }

// logSaving logs that a file is begun in the background.
func (s *Server) logSaving() {
	s.log.Notice("Background saving started by pid %s", strconv.Itoa(os.Getpid()))
}

// saveHandlers are the handlers of snapshots and files.
func (s *Server) saveHandlers() map[string]command.Handler {
	return map[string]command.Handler{
		"save":         s.handleSave,
		"bgsave":       s.handleBgsave,
		"lastsave":     s.handleLastsave,
		"bgrewriteaof": s.handleBgrewriteaof,
	}
}
