package snapshot

import (
	"errors"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/vfs"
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
	// outdatedAt is the time of the last MarkFileOutdated that no file has followed, or nil.
	outdatedAt atomic.Pointer[time.Time]
	watch      vfs.Stopwatch // see DiskWait

	frozen atomic.Bool // see FreezeFiles

	flushPending bool         // guarded by the gate: see SaveFlushed
	flushCancels atomic.Int64 // saves that FLUSHALL canceled
	gateSaves    atomic.Int64 // files written under the gate, which do not queue behind snapshots

	halt                        config.Var // stop-writes-on-bgsave-error
	version, compress, checksum config.Var // rdb-version, rdbcompression, rdbchecksum
	gradual                     config.Var // rdb-save-incremental-fsync
	delSync                     config.Var // rdb-del-sync-files
	saveDelay, loadDelay        config.Var // rdb-key-save-delay, key-load-delay
	stamps                      config.Var // aof-timestamp-enabled
}

// bindSaving connects saving with the configuration.
func (s *Service) bindSaving(c *config.Config, started time.Time) {
	v := &s.saves
	v.last.Store(started.Unix())
	v.took.Store(-1)
	v.halt, v.gradual, v.delSync = c.Var("stop-writes-on-bgsave-error"), c.Var("rdb-save-incremental-fsync"), c.Var("rdb-del-sync-files")
	v.version, v.compress, v.checksum = c.Var("rdb-version"), c.Var("rdbcompression"), c.Var("rdbchecksum")
	v.saveDelay, v.loadDelay = c.Var("rdb-key-save-delay"), c.Var("key-load-delay")
	v.stamps = c.Var("aof-timestamp-enabled")
	apply := func() error {
		v.rules.Store(parseSaveRules(c.Strings("save")))
		s.denyAfterFailure()
		return nil
	}
	_ = apply() // it cannot fail
	c.HookAll(apply, "save", "stop-writes-on-bgsave-error")
}

// denyAfterFailure makes the node refuse writes when it is to, since it cannot
// save, and take them again.
func (s *Service) denyAfterFailure() {
	v := &s.saves
	s.host.RefuseWrites(v.failed.Load() && v.halt.True() && len(v.rules.Load().list) > 0)
}

// began notes that a file is begun in the background.
func (v *saving) began() {
	v.count.Add(1)
	v.tried.Store(time.Now().Unix())
}

// snapshotEnded notes how a snapshot ended.
func (s *Service) snapshotEnded(run *snapshotRun) {
	s.saves.took.Store(int64(time.Since(run.began) / time.Second))
	s.saves.queued.Store(run.peak.Load())
}

func (s *Service) reportPersisted() {
	if s.persisted != nil {
		s.persisted()
	}
}

// fileEnded notes how a dump file ended.
func (s *Service) fileEnded(m *image, err error, background bool) {
	v := &s.saves
	given := errors.Is(err, ErrCanceled) || errors.Is(err, errtext.ErrStopping)
	switch {
	case err == nil:
		s.reportPersisted()
		v.base.Store(m.changes)
		v.last.Store(time.Now().Unix())
		v.failed.Store(false)
		if at := v.outdatedAt.Load(); at != nil && m.began.After(*at) {
			v.outdatedAt.CompareAndSwap(at, nil)
		}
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

// SaveInBackground begins a dump file; when says at which moment: now needs the
// gate.
func (s *Service) SaveInBackground(now bool) {
	r := &FileRequest{save: true, background: true, Done: func(string, error) {}}
	if now {
		s.saveNowUnderGate(r)
		return
	}
	s.RequestFile(r)
}

// Save writes a dump file and returns when it is there. The caller is neither
// an executor that has entered, nor under the gate.
func (s *Service) Save() error {
	end := make(chan error, 1)
	for {
		cancels := s.saves.flushCancels.Load()
		s.RequestFile(&FileRequest{save: true, Done: func(_ string, err error) { end <- err }})
		// Start again if another client's FLUSHALL canceled the save.
		if err := <-end; !errors.Is(err, ErrCanceled) || cancels == s.saves.flushCancels.Load() {
			return err
		}
	}
}

// The error replies of SAVE and BGSAVE while another snapshot is taken.
const (
	ErrSaving  errtext.Wording = "ERR Background save already in progress"
	ErrRewrite errtext.Wording = "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible."
)

// SaveCommand is Save for the SAVE command, which counts in rdb_saves. It returns ErrSaving
// instead of waiting for another RDB snapshot.
func (s *Service) SaveCommand() error {
	if s.SavingRDB() {
		return ErrSaving
	}
	s.saves.count.Add(1)
	return s.Save()
}

// BgsaveCommand starts or schedules the save of BGSAVE [SCHEDULE]; the caller holds the gate.
// Inside EXEC the save is always scheduled, so that it includes the whole transaction.
func (s *Service) BgsaveCommand(schedule, inExec bool) (started bool, err error) {
	busy := s.Running()
	if s.SavingRDB() {
		return false, ErrSaving
	}
	if s.snaps.archiving() || s.successor != nil && s.successor.WritesBase() { // the client cannot foresee these
		schedule = true
	}
	if busy && !schedule && !inExec {
		return false, ErrRewrite
	}
	started = !busy && !inExec
	s.SaveInBackground(started)
	return started, nil
}

// logSaving logs that a file is begun in the background.
func (s *Service) logSaving() {
	s.log.Notice("Background saving started by pid %s", strconv.Itoa(os.Getpid()))
}

// FreezeFiles cancels every save and AOF rewrite that would replace a file while it is on. SHUTDOWN NOSAVE is how an
// operator keeps the files after a mistake, and a shutdown can take long enough for a save.
func (s *Service) FreezeFiles(on bool) { s.saves.frozen.Store(on) }

// FilesFrozen reports the state of FreezeFiles.
func (s *Service) FilesFrozen() bool { return s.saves.frozen.Load() }

// CancelSave gives up a dump file that is being written; why is for the log.
func (s *Service) CancelSave(why string) {
	t := &s.snaps
	t.mu.Lock()
	run := t.run
	t.mu.Unlock()
	if run == nil || run.file == nil {
		return
	}
	s.log.Warning("%s", why)
	run.file.cancel()
	if len(run.outs) == 1 {
		run.turn.cancel()
	}
}
