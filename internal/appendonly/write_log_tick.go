package appendonly

import (
	"time"

	"clusternode/config"
	"clusternode/internal/netx"
	"clusternode/internal/observe/activity"
	"clusternode/internal/vfs"
)

const (
	// A default log that has failed is tried again after a delay between these two.
	firstLogRetry = 10 * time.Second
	lastLogRetry  = 10 * time.Minute
	// logReserve is the free space that a retry leaves for small files, such as nodes.conf.
	logReserve = 1 << 20
)

// logRetry spaces the attempts to start the default log again, because each of them may fill the disk.
type logRetry struct {
	at    time.Time
	tries int
}

// due reports whether the next attempt may begin, and counts it if so.
func (r *logRetry) due(now time.Time) bool {
	if now.Before(r.at) {
		return false
	}
	r.at = now.Add(netx.Backoff(r.tries, firstLogRetry, lastLogRetry))
	r.tries++
	return true
}

// Tick lets the log follow the configuration, recover from failures and stay small. Call it periodically. It does not
// wait. mayWrite allows saves and rewrites.
func (l *WriteLog) Tick(mayWrite bool) {
	needed := l.On() || l.imports.Load() || l.isDefault()
	if !needed || !l.serving.Load() || l.ticking.Swap(true) {
		return
	}
	l.o.Tasks.Go(func() {
		defer l.ticking.Store(false)
		activity.File(func() { l.tick(mayWrite) })
	})
}

func (l *WriteLog) tick(mayWrite bool) {
	snaps := l.o.Snapshots
	mayWrite = mayWrite && !l.o.Host.RefusesLoading() && !l.hollow.Load()
	l.mu.Lock()
	l.check()
	if !mayWrite {
		l.pause.active = time.Now()
		l.mu.Unlock()
		return
	}
	l.followDump()
	replace := l.followConfig()
	imported := l.importsNeedSave()
	l.mu.Unlock()
	switch a := l.file.Load(); {
	case imported:
		l.o.Log.Notice("The RDB file lacks keys of the write log. Saving...")
		snaps.SaveInBackground(false)
	case replace:
		l.o.Log.Notice("Saving, in order to replace the write log that has stopped")
		_ = snaps.Save() // it logs a failure, which unlike that of a background save causes no MISCONF
	case a != nil:
		a.RewriteIfDue()
	}
}

// followConfig starts, moves or ends the default log. It reports whether a save should replace a log that has stopped,
// and that may have filled the disk. The caller holds mu.
func (l *WriteLog) followConfig() (replace bool) {
	if !l.isDefault() {
		l.retire()
		return false
	}
	files := l.home()
	if l.On() && (l.files != files || l.StandIn() == nil) && !l.imports.Load() {
		l.stop(nil)
		l.restart()
	}
	if l.On() || l.o.Snapshots.Running() || !l.retry.due(time.Now()) {
		return false
	}
	dumpSize, own := files.sizes(l.size)
	if l.files == files && l.locate().dump == files.dump {
		return files.hasRoom(dumpSize - own)
	}
	if files.hasRoom(2 * dumpSize) {
		l.restart()
	}
	return false
}

func (f *logFiles) hasRoom(bytes int64) bool {
	free, total := vfs.DiskSpace(f.parent())
	return total == 0 || bytes < 0 || free >= bytes+logReserve
}

// retire ends the default log after save or appendonly has been set. The caller holds mu.
func (l *WriteLog) retire() {
	switch {
	case l.StandIn() == nil || l.imports.Load():
	case l.o.Config.Bool("appendonly"):
		if l.o.AOF.HoldsReplies() {
			l.end()
		}
	case l.o.Snapshots.HasSaveRules():
		l.imports.Store(true) // so a save ends the log
	default:
		l.end()
	}
}

// restart begins the default log, if the node should have one, with a base of its own. The caller holds mu, and the
// log is stopped.
func (l *WriteLog) restart() {
	if l.isDefault() {
		files := l.home()
		l.reportStart(files, l.begin(files, nil))
	}
}

// reportStart logs why the default log has not started, unless it has failed like that before. The caller holds mu.
func (l *WriteLog) reportStart(files *logFiles, err error) {
	if err == nil {
		return
	}
	l.failed.Store(true)
	if l.retry.tries <= 1 {
		l.o.Log.Warning("Cannot start the write log in %s: %v. A crash loses the writes since the last save",
			files.dir, config.Reason(err))
	}
	l.retry.tries = max(l.retry.tries, 1)
	l.retry.at = time.Now().Add(netx.Backoff(l.retry.tries-1, firstLogRetry, lastLogRetry))
}
