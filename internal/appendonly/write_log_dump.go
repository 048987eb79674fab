package appendonly

import "clusternode/aof"

// This file keeps a running write log valid while its RDB file changes.

// withBase calls f with the base of the files, which may be nil, while no rewrite can end. The caller holds mu.
func (l *WriteLog) withBase(f func(*aof.BaseLink)) {
	call := func() { f(l.files.base()) }
	if a := l.file.Load(); a != nil {
		if w := a.Current(); w != nil && w.do(call) {
			return
		}
	}
	call()
}

// bindToDump makes a start load the log in place of the present RDB file. The caller holds mu.
func (l *WriteLog) bindToDump() error {
	// After an error the base remains a hard link, which is valid too.
	l.withBase(func(base *aof.BaseLink) { _ = base.ReferTo(l.files.dump) })
	err := l.files.supersede(l.imports.Load(), "")
	if err == nil {
		l.displaced.Store(false)
	}
	return err
}

// pinBase prepares the log for a new RDB file that is not its base. The caller holds mu.
func (l *WriteLog) pinBase() (err error) {
	l.withBase(func(base *aof.BaseLink) { err = base.Pin() })
	return err
}

// followDump notices that another program has changed the RDB file, after which a start would ignore the log. A file
// that was written may be a backup that an operator is about to load, so it stays, and it takes precedence over the log
// until the data changes again. The caller holds mu.
func (l *WriteLog) followDump() {
	if !l.counts.Load() {
		return
	}
	changes := l.o.Changes() // first, so that it includes no write that follows a change of the file
	now, was := stateOf(l.files.dump), l.files.listed
	if now == was {
		l.changes = changes
		l.displaced.Store(false)
		return
	}
	removed := now == fileState{}
	written := !removed && (now.inode != was.inode || now.modified != was.modified)
	if written && changes == l.changes {
		if !l.displaced.Swap(true) {
			l.o.Log.Notice("Another program has written %s. Unless the data changes again, a restart loads that file "+
				"instead of the write log", l.files.dump)
		}
		return
	}
	l.saved = noOffset
	if l.files.baseLost() {
		l.o.Log.Warning("Another program has replaced or removed %s. Writing a new base for the write log. "+
			"Until that is complete, a crash loses writes", l.files.dump)
		l.stop(nil)
		l.restart()
	} else if err := l.bindToDump(); err != nil {
		l.warnStopped(err)
		l.stop(err)
	}
}
