package appendonly

import (
	"errors"
	"time"

	"clusternode/config"
	"clusternode/internal/snapshot"
)

// maxTurns bounds the increments that failing saves add to the manifest.
const maxTurns = 8

// WritesBase implements snapshot.Successor.
func (l *WriteLog) WritesBase() bool {
	a := l.file.Load()
	if a == nil {
		return false
	}
	stats := a.Stats()
	return stats.Rewriting || stats.Scheduled
}

// logSave is a save, as far as it concerns the log.
type logSave struct {
	l       *WriteLog
	path    string
	offset  int64       // at which the file ends, or noOffset
	begun   int64       // WriteLog.begun when the save began
	idle    bool        // no import was running then
	rewrite *aofRewrite // makes the file the base of the log; may be nil
}

// BeginSave implements snapshot.Successor. It does not take mu, whose holder may be waiting for the disk.
func (l *WriteLog) BeginSave(path string, at *snapshot.Start) snapshot.Installer {
	s := &logSave{l: l, path: path, offset: noOffset, begun: l.begun.Load()}
	s.idle = l.idle()
	if at == nil {
		return s
	}
	s.offset = at.Offset
	if a := l.StandIn(); a != nil && path == *l.dump.Load() && l.turns.Load() < maxTurns {
		if s.rewrite = a.beginLinkedRewrite(*at); s.rewrite != nil {
			l.turns.Add(1)
		}
	}
	return s
}

// Abandon implements snapshot.Installer.
func (s *logSave) Abandon() {
	if s.rewrite != nil {
		s.rewrite.abandon()
	}
}

// Install implements snapshot.Installer. The save has the imported keys if no import has run since it began, and then
// ends a log that runs only for them. After CONFIG SET dir or dbfilename, the files stay with the old RDB file, which
// a restart may still load.
func (s *logSave) Install(temp string, rename func() error) error {
	l := s.l
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.file.Load()
	linked := s.rewrite != nil && s.rewrite.adoptFile(temp) == nil && s.rewrite.a == a
	if linked {
		l.turns.Store(0)
		l.retry = logRetry{}
	}
	if l.files == nil {
		return rename()
	}
	complete, own := s.idle && s.begun == l.begun.Load(), s.path == l.files.dump
	// The log may replace the new file at a start only if its fsync has covered all that the file has.
	covers := own && (linked || a != nil && a.SavePosition() || !complete && l.reaches(temp))
	covers = covers && (linked || !l.files.baseLost())
	if covers {
		var err error
		if !linked {
			err = l.pinBase()
		}
		if err == nil {
			err = l.files.supersede(l.imports.Load(), temp)
		}
		if err != nil && !complete {
			l.o.Log.Warning("Cannot record the new RDB file in %s: %v", l.files.dir, config.Reason(err))
			return err
		}
		covers = err == nil
	}
	if own && !covers && l.counts.Load() { // a start will ignore the log, even if its writer recovers
		err := errors.New("it lacks writes that the new RDB file has")
		l.warnStopped(err)
		l.stop(err)
	}
	if err := rename(); err != nil {
		return err
	}
	l.afterSave(s, own, complete, covers)
	return nil
}

// afterSave is called when the new RDB file has its name. The caller holds mu.
func (l *WriteLog) afterSave(s *logSave, own, complete, covers bool) {
	if !own {
		if complete && !l.isDefault() {
			l.stop(nil)
		}
		return
	}
	if complete {
		l.imports.Store(false)
	}
	switch {
	case complete && !l.isDefault(), !l.On() && (complete || !covers):
		l.end()
		l.retry.at = time.Time{}
	case covers: // the old file can only return from a backup, and must then be loaded
		l.saved = s.offset
		l.changes = l.o.Changes()
		_ = l.bindToDump() // after an error, the list still has the new file
	}
}

// reaches reports whether a log that has failed or stopped had synced all that an RDB file has. It may then have later
// imports too. The caller holds mu.
func (l *WriteLog) reaches(path string) bool {
	l.noteSynced()
	file, err := l.o.FS.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	end, _ := snapshot.ReadHeader(file)
	// Without a reader or a backlog, writes do not advance the offset.
	within := end.Offset < l.reached.Offset || end.Offset == l.reached.Offset && l.o.Repl.Stream.Active()
	return end.ID != "" && end.ID == l.reached.ID && within
}

// GiveWay implements snapshot.Successor. A save that does not fit beside the log would fail for ever,
// and the node would refuse writes.
func (l *WriteLog) GiveWay(path string, written int64) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.files == nil || l.files.dump != path {
		return false
	}
	if a := l.file.Load(); a != nil {
		l.size = a.Stats().Size
	}
	if dump, own := l.files.sizes(l.size); own < dump-written { // the save would fail anyway
		return false
	}
	l.o.Log.Warning("The disk is full. Deleting the write log in %s to make room for the RDB file. "+
		"Its writes are only in memory until the next successful save", l.files.dir)
	l.stop(errors.New("the disk is full"))
	l.remove()
	if l.imports.Swap(false) {
		l.o.Snapshots.MarkFileOutdated() // the save may have begun before the last import
	}
	return true
}
