package appendonly

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"clusternode/internal/datasafety/retained"
	"clusternode/replication"
)

// This file has the moments at which the node gets its data from elsewhere than the stream: the start, a full
// resynchronization and DEBUG RELOAD.

// Open begins the load at the start, as AOF.Open does. It returns nil if there is no log that supersedes the RDB file.
func (l *WriteLog) Open() (*Load, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	files := l.locate()
	l.dump.Store(&files.dump)
	if !l.find(files) {
		return nil, nil
	}
	switch supersedes, err := files.supersedes(); {
	case err != nil:
		return nil, fmt.Errorf("cannot read the write log in %s: %w", files.dir, err)
	case files.revoked():
		l.discard("SHUTDOWN NOSAVE discarded the writes since the last save")
		return nil, nil
	case !supersedes:
		l.discard("the RDB file was replaced or removed, so the node ignored its write log")
		return nil, nil
	}
	l.o.Log.Notice("Loading the write log in %s, which is newer than the RDB file", files.dir)
	l.imports.Store(files.hasImports() || !l.isDefault()) // without the default log, a save must take over
	a, err := l.use(files)
	if err != nil {
		return nil, err
	}
	load, err := a.Open()
	if err == nil && load.Empty() {
		err = errors.New("the write log has no manifest")
	}
	if err != nil {
		return nil, fmt.Errorf("%w. Put the missing or damaged file back. To start from the RDB file instead, and lose "+
			"the writes since the last save, move %s away", err, files.dir)
	}
	return load, nil
}

// find takes over the files of an earlier process, and reports whether that has relied on them. The caller holds mu.
func (l *WriteLog) find(files *logFiles) bool {
	if !files.exist() {
		return false
	}
	if err := files.lock(); errors.Is(err, errDirInUse) { // reading the list reports other errors
		l.shared.Store(true)
		l.o.Log.Warning("Another process uses the write log in %s, so a crash of this node loses the writes since the "+
			"last save. Give each node its own dir or dbfilename", files.dir)
		return false
	}
	files.useExistingNames()
	l.setFiles(files)
	if !files.everCounted() {
		l.remove()
		return false
	}
	if base := files.base(); !base.Is(files.dump) {
		_ = base.ReferTo(files.dump) // otherwise the load reports a missing base
	}
	return true
}

// Discard retains and deletes the log of an earlier process, at a start that does not load it. reason is as in
// retained.Data.
func (l *WriteLog) Discard(reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.find(l.locate()) {
		l.discard(reason)
	}
}

func (l *WriteLog) discard(reason string) {
	l.stop(nil)
	if l.files != nil {
		l.retain(l.files, reason)
	}
	l.end()
}

func (l *WriteLog) retain(files *logFiles, reason string) {
	d := retained.Data{Format: retained.ImportLog, Rank: retained.Replaced(1, 0), Reason: reason, EndInFiles: true}
	if files.baseLost() {
		d.WithoutBase = true
		d.Reason += ". They are only the commands since the last save, and cannot be restored without its RDB file"
	}
	if d.WithoutBase || files.revoked() {
		d.Rank, d.Discarded = retained.Leftover, true
	}
	l.o.Retain(d)
}

// BeforeDump is called before the RDB file is loaded at the start. The result, which may be nil, is for Start. It
// keeps the deletions of the keys that have expired since the save, which the base of the log still has.
func (l *WriteLog) BeforeDump() *replication.Cursor {
	if !l.isDefault() {
		return nil
	}
	return l.streamEnd()
}

func (l *WriteLog) streamEnd() *replication.Cursor {
	stream := l.o.Repl.Stream
	c, _ := stream.CursorAt(stream.Offset()) // there is always a place at the end
	return c
}

// Start is called under the gate when the load at the start is over. loaded is the result of BeforeDump if the data
// is that of the RDB file, and otherwise nil.
func (l *WriteLog) Start(loaded *replication.Cursor) {
	defer l.serving.Store(true)
	if loaded == nil && l.createDump() {
		loaded = l.streamEnd()
	}
	if loaded != nil && loaded.Lost() { // the node is a replica, which has dropped no keys
		loaded.Close()
		loaded = l.streamEnd()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case loaded != nil && l.isDefault():
		files := l.home()
		l.reportStart(files, l.begin(files, loaded))
	case loaded != nil:
		loaded.Close()
	case l.On():
		l.check()
	default:
		l.restart()
	}
}

// createDump saves the empty data set of a node without files, and reports whether it did. Without an RDB file, an
// operator could not remove it in order to start empty. The caller holds the gate.
func (l *WriteLog) createDump() bool {
	if !l.isDefault() || l.On() {
		return false
	}
	l.mu.Lock()
	files := l.locate()
	_, missing := l.o.FS.Size(files.dump)
	writable := errors.Is(missing, fs.ErrNotExist) && l.claim(files) == nil
	l.mu.Unlock()
	return writable && l.o.Snapshots.SaveUnderGate() == nil
}

// ReplaceDump calls rename, which makes the snapshot of a full resynchronization the RDB file, and deletes the log of
// the old data. l may be nil.
func (l *WriteLog) ReplaceDump(rename func() error) error {
	if l == nil {
		return rename()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.files == nil || l.files.dump != l.locate().dump {
		return rename()
	}
	l.stop(nil)
	l.retry.at = time.Now().Add(firstLogRetry) // Resynchronized comes first, unless the load fails
	if err := rename(); err != nil {
		l.retry = logRetry{}
		return err
	}
	l.end()
	return nil
}

// Resynchronized is called under the gate when the node has loaded the file of ReplaceDump. l may be nil.
func (l *WriteLog) Resynchronized() {
	if l == nil || !l.isDefault() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stop(nil)
	l.retry = logRetry{}
	l.restartFromDump()
}

// Reloaded is Reset for data that DEBUG RELOAD has replaced with that of the RDB file.
func (l *WriteLog) Reloaded() {
	l.mu.Lock()
	defer l.mu.Unlock()
	exact := l.counts.Load() // the stream had a reader, so the load has kept the expired keys
	l.end()
	if exact && l.isDefault() {
		l.restartFromDump()
	} else {
		l.restart()
	}
}

// restartFromDump is restart for a node whose data is that of the RDB file. The caller also holds the gate.
func (l *WriteLog) restartFromDump() {
	if files := l.home(); files.dump == l.locate().dump {
		l.reportStart(files, l.begin(files, l.streamEnd()))
	} else {
		l.restart()
	}
}

// Reset begins the log again, because the data has changed outside the stream. The caller holds the gate. The log
// is retained for reason if it has imported keys and reason is not "".
func (l *WriteLog) Reset(reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if reason != "" && l.imports.Load() {
		l.discard(reason)
	}
	l.end()
	l.restart()
}
