package appendonly

import (
	"errors"
	"time"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/observe/activity"
	"clusternode/replication/replstate"
)

// The source of a slot migration deletes keys that it may have had on disk. A target that relies on save rules would
// need a save for each migration, or each MIGRATE, to have them on disk by then. So it runs the write log from its
// first import until a save has all that it imported. Until then, SHUTDOWN NOSAVE does not discard the log.

const (
	// importQuiet is the least time from the end of an import to the save of its keys. It is at least
	// importQuietFactor times as long as the base took, so that a reshard with pauses is not mostly snapshots.
	importQuiet       = 5 * time.Second
	importQuietFactor = 10
	// longestImportPause is the longest time between two imports that count as one reshard.
	longestImportPause = 5 * time.Minute

	importBasePoll = time.Millisecond
)

// ErrImportLogPending is the reply of a target that has not finished the base of its write log in time.
const ErrImportLogPending = errtext.Wording("TRYAGAIN The target is still writing its data to disk before it imports " +
	"slots. Repeat the command")

// importPause learns how long a reshard pauses between imports, so that not every pause causes a save and a new base.
type importPause struct {
	learned time.Duration
	saved   bool      // the log has requested a save since the last import began
	last    time.Time // when that was

	active time.Time // when an import was last seen to run, or a save was requested
	begun  int64     // WriteLog.begun at that time
}

// least is the time without an import after which the reshard seems to be over.
func (p *importPause) least() time.Duration { return max(p.learned, importQuiet) }

func (p *importPause) saving() { p.saved = true }

// importing doubles that time if the last save turns out to have been early.
func (p *importPause) importing(now time.Time) {
	switch {
	case now.Sub(p.last) >= p.least()+longestImportPause: // another reshard
		p.learned = 0
	case p.saved:
		p.learned = min(2*p.least(), longestImportPause)
	}
	p.saved, p.last = false, now
}

// HasImports reports whether the log is being written and has imported keys. It then requests a save by itself.
func (l *WriteLog) HasImports() bool { return l.On() && l.imports.Load() }

// needsLog reports whether the node has only its RDB file to keep imported keys in.
func (l *WriteLog) needsLog() bool {
	return l.o.Snapshots.HasSaveRules() && !l.o.Config.Bool("appendonly") && !l.o.Repl.Replica.Load()
}

// idle reads held first, because an import is visible before it is released.
func (l *WriteLog) idle() bool { return l.held.Load() == 0 && !l.o.Importing() }

// BeginImport starts the log if the node needs one. Call release, also after an error, when Importing shows the import
// or it has failed. With wait, the caller must be outside the keyspace, and the log counts when BeginImport succeeds.
// The error is a reply.
func (l *WriteLog) BeginImport(wait bool) (release func(), err error) {
	if !l.needsLog() {
		return func() {}, nil
	}
	l.held.Add(1)
	l.begun.Add(1)
	release = func() { l.held.Add(-1) }
	end := time.Now().Add(replstate.NewTimeout(l.o.Config).Duration() / 2) // a source waits for all of it
	activity.File(func() {
		if err = l.startImport(); err == nil && wait {
			err = l.awaitBase(end)
		}
	})
	if err != nil && !errors.Is(err, ErrImportLogPending) {
		err = errtext.Phrase("ERR The target cannot write imported keys to its disk: %v. Repair the disk, or let it "+
			"import without persistence with CONFIG SET save \"\"", config.Reason(err))
	}
	return release, err
}

func (l *WriteLog) startImport() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pause.importing(time.Now())
	files := l.home()
	if a := l.file.Load(); a != nil && l.files == files {
		// An operator may have replaced the RDB file, and with it the base.
		if supersedes, _ := files.supersedes(); supersedes || !l.counts.Load() {
			if l.counts.Load() && !a.HoldsReplies() { // a full resynchronization has voided the base
				l.counts.Store(false)
				l.started = time.Now()
			}
			return l.noteImports()
		}
	}
	l.stop(nil)
	files = l.home()
	l.o.Log.Notice("Starting a write log in %s, which keeps imported keys on disk until the next save", files.dir)
	if err := l.begin(files, nil); err != nil {
		return err
	}
	return l.noteImports()
}

// noteImports records that the log has keys that only a save may take over. The caller holds mu.
func (l *WriteLog) noteImports() error {
	if l.imports.Load() {
		return nil
	}
	if l.counts.Load() {
		if err := l.files.writeList(true); err != nil {
			return err
		}
	}
	l.imports.Store(true)
	return nil
}

func (l *WriteLog) awaitBase(end time.Time) error {
	for {
		l.mu.Lock()
		l.check()
		counts, failure := l.counts.Load(), l.failure
		l.mu.Unlock()
		switch {
		case counts:
			return nil
		case failure != nil:
			return failure
		case time.Now().After(end):
			return ErrImportLogPending
		case !netx.Sleep(l.o.Stopping, importBasePoll):
			return errtext.ErrStopping
		}
	}
}

// importsNeedSave reports whether the imports seem to be over, so that their keys should be saved. The caller holds mu.
func (l *WriteLog) importsNeedSave() bool {
	p, now := &l.pause, time.Now()
	quiet := max(p.least(), importQuietFactor*l.baseTook)
	if !l.On() { // there is no log that a later import could continue
		quiet = importQuiet
	}
	elsewhere := l.files != nil && l.locate().dump != l.files.dump
	switch latest := l.begun.Load(); {
	case l.files == nil || !l.imports.Load() || latest != p.begun || !l.idle():
		p.active, p.begun = now, latest
	case elsewhere && (!l.On() || l.isDefault()): // no save would have an effect on the log
	case now.Sub(p.active) >= quiet && !l.o.Snapshots.Running():
		p.active = now
		p.saving()
		return true
	}
	return false
}

// AwaitSync is like AOF.AwaitSync. It reports false if the node needs a log and has none that works.
func (l *WriteLog) AwaitSync(end time.Time) bool {
	if !l.needsLog() {
		return true
	}
	a := l.file.Load()
	if a == nil || !a.AwaitSync(end) {
		return false
	}
	// A save may be ending the log. Its holder of mu may wait for the disk, but the caller must not.
	for !l.mu.TryLock() {
		if time.Now().After(end) {
			return false
		}
		activity.File(func() { time.Sleep(importBasePoll) })
	}
	defer l.mu.Unlock()
	activity.File(l.check) // a later save then knows how far the log is synced
	return l.file.Load() == a && l.counts.Load() && a.HoldsReplies()
}
