package appendonly

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/snapshot"
	"clusternode/replication"
)

// The write log is an AOF that belongs to the RDB file. It has its own directory and configuration, it refuses no
// writes, and the AOF fields of INFO and WAITAOF do not see it. A start loads it in place of the RDB file, if
// write_log_files.go says so. A node runs it for one of two reasons:
//
//   - It has the default persistence. The log then stands in for the AOF: replies and acknowledgements wait for it.
//     The RDB file is its base, by a link, so each save also rewrites the log.
//   - It has only save rules, and imports slots. The log then lasts until the next save, and nothing waits for it.

// WriteLogOptions are what a WriteLog needs. Options are those of the node's AOF.
type WriteLogOptions struct {
	Options
	// AOF is the node's AOF.
	AOF *AOF
	// Importing reports whether the node has a slot that it imports. It is called under the gate too.
	Importing func() bool
	// Changes returns a counter of the changes of the data. It must not wait.
	Changes func() int64
	// Retain keeps the files of a log that the node does not load.
	Retain func(retained.Data)
}

// WriteLog is a node's write log. Call Init before any other method.
type WriteLog struct {
	o WriteLogOptions // constant after Init

	file    atomic.Pointer[AOF]    // nil: nothing is written; changed under mu
	dump    atomic.Pointer[string] // the path of the RDB file that file belongs to
	begun   atomic.Int64           // the calls of BeginImport
	held    atomic.Int64           // those whose release is outstanding
	imports atomic.Bool            // the log may have imported keys that the RDB file lacks; changed under mu
	counts  atomic.Bool            // file has a base, and a start would load it; changed under mu
	hollow  atomic.Bool            // see AOF.SetHollow
	serving atomic.Bool            // the load at the start is over
	shared  atomic.Bool            // another process has the log of the same RDB file
	failed  atomic.Bool            // the log has stopped or not started after an error, and has not counted since
	ticking atomic.Bool            // a goroutine of Tick is running
	// displaced means that another program has written the RDB file, so that a start would load that instead.
	displaced atomic.Bool
	// turns counts the increments that saves have begun since one of them last became the base.
	turns atomic.Int64

	// mu is held during I/O, and may be taken under the gate. It comes before the locks of the AOF.
	mu       sync.Mutex
	files    *logFiles        // guarded by mu; nil: there are none
	started  time.Time        // guarded by mu: when file was started
	baseTook time.Duration    // guarded by mu
	pause    importPause      // guarded by mu
	reached  snapshot.FileEnd // guarded by mu: up to where the files are synced, also after they have stopped
	failure  error            // guarded by mu: why the last file was stopped
	size     int64            // guarded by mu: of the files, when they were stopped
	saved    int64            // guarded by mu: the stream offset at which the RDB file ends, or noOffset
	changes  int64            // guarded by mu: o.Changes when the RDB file was last seen unchanged
	retry    logRetry         // guarded by mu
}

const noOffset = -1

// Init prepares the log, which is off.
func (l *WriteLog) Init(o WriteLogOptions) {
	l.o, l.saved = o, noOffset
	o.Config.Hook("appendfsync", func() error {
		if a := l.StandIn(); a != nil {
			return a.applyPolicy()
		}
		return nil
	})
}

// On reports whether the log is being written.
func (l *WriteLog) On() bool { return l.file.Load() != nil }

// StandIn returns the log if replies wait for it, and otherwise nil. l may be nil.
func (l *WriteLog) StandIn() *AOF {
	if l == nil {
		return nil
	}
	return l.o.AOF.standIn.Load()
}

// DefaultStats reports whether the default log has the acknowledged writes, and the bytes of its files.
func (l *WriteLog) DefaultStats() (protects bool, size int64) {
	a := l.StandIn()
	if a == nil {
		return false, 0
	}
	return l.counts.Load() && !l.displaced.Load() && a.HoldsReplies(), a.size.Load()
}

// Failed reports whether the node should have the default log, but acknowledges writes without it.
func (l *WriteLog) Failed() bool { return l.failed.Load() && l.isDefault() }

// isDefault reports whether the log should run all the time.
func (l *WriteLog) isDefault() bool { return l.o.Config.DefaultPersistence() && !l.shared.Load() }

// locate returns the files that the configuration names now.
func (l *WriteLog) locate() *logFiles {
	c := l.o.Config
	dump := c.Path("dbfilename")
	dir := dump + retained.ImportLogSuffix
	sub := filepath.Join(dir, c.String("appenddirname"))
	return &logFiles{fs: l.o.FS, dump: dump, dir: dir, sub: sub, name: c.String("appendfilename")}
}

// home returns the files to write. After CONFIG SET dir or dbfilename, the default log stays with the RDB file that a
// restart would load. The caller holds mu.
func (l *WriteLog) home() *logFiles {
	named := l.locate()
	if dump := l.dump.Load(); dump != nil && *dump != named.dump && l.isDefault() && !l.startsFrom(named.dump) {
		named = named.at(*dump)
	}
	if l.files != nil && l.files.dump == named.dump {
		return l.files
	}
	return named
}

// startsFrom reports whether the configuration files and the command line name this RDB file.
func (l *WriteLog) startsFrom(dump string) bool {
	next, err := l.o.Config.Reread()
	return err == nil && next.Path("dbfilename") == dump
}

// begin starts a writer in files. Its base is the RDB file if that has the data up to from, which is otherwise nil.
// With from, the caller holds the gate. The caller holds mu, and the log is stopped.
func (l *WriteLog) begin(files *logFiles, from *replication.Cursor) error {
	a, err := l.create(files)
	if err != nil {
		if from != nil {
			from.Close()
		}
		return err
	}
	log, err := a.openAOF()
	switch {
	case err != nil:
		if from != nil {
			from.Close()
		}
		l.stop(err)
		return err
	case from == nil:
		a.switchOn(log)
	default:
		a.switchOnAfter(log, files.dump, from)
		l.saved = l.o.Repl.Stream.Offset()
		l.check()
	}
	return nil
}

// create makes the directory of files, and an AOF for it. The caller holds mu.
func (l *WriteLog) create(files *logFiles) (*AOF, error) {
	if l.files == files && files.baseLost() {
		l.remove()
	}
	if err := l.claim(files); err != nil {
		return nil, err
	}
	return l.use(files)
}

// claim creates and locks the directory of files. An earlier log stays with its RDB file. The caller holds mu.
func (l *WriteLog) claim(files *logFiles) error {
	if l.files == files {
		return nil
	}
	if err := files.create(); err != nil {
		l.shared.Store(errors.Is(err, errDirInUse))
		return err
	}
	if files.everCounted() {
		files.useExistingNames()
		l.retain(files, "the node has begun another write log in the same directory")
		if err := errors.Join(files.unlist(), os.RemoveAll(files.sub)); err != nil {
			files.unlock()
			return err
		}
	}
	l.setFiles(files)
	return nil
}

// setFiles changes the files, which may be nil, of a log that is stopped. The caller holds mu.
func (l *WriteLog) setFiles(files *logFiles) {
	if l.files != nil && l.files != files {
		l.files.unlock()
	}
	l.files, l.reached, l.saved = files, snapshot.FileEnd{}, noOffset
	if files != nil {
		l.dump.Store(&files.dump)
	}
}

// use makes an AOF in the directory of files, without a writer. The caller holds mu.
func (l *WriteLog) use(files *logFiles) (*AOF, error) {
	o := l.o.Options
	o.Config = config.New()
	o.Config.Note("enable-protected-configs", "yes")
	if err := o.Config.Set([]config.Pair{{Name: "dir", Value: files.dir}}, true); err != nil {
		return nil, err
	}
	o.Config.Note("appendonly", "yes")
	o.Config.Note("appenddirname", filepath.Base(files.sub))
	o.Config.Note("appendfilename", files.name)
	o.Host, o.Archive, o.FlushSleep = logHost{o.Host}, noArchive{}, new(atomic.Int64)
	o.ProofPath = ""
	a := new(AOF)
	a.Init(o)
	if l.isDefault() {
		a.standInFor(l.o.AOF)
	}
	l.file.Store(a)
	a.SetHollow(l.hollow.Load())
	l.counts.Store(false)
	l.started, l.failure = time.Now(), nil
	l.turns.Store(0)
	return a, nil
}

// check makes a log count once it has a base. It stops one that cannot be written or is too far behind.
// The caller holds mu.
func (l *WriteLog) check() {
	a := l.file.Load()
	if a == nil || a.Current() == nil || a.starting.Load() {
		return
	}
	l.noteSynced()
	var err error
	switch stats := a.Stats(); {
	case stats.Failing, stats.RewriteFailures > 0 && !a.HoldsReplies():
		err = errors.New("a write has failed, and the log of the node has the cause")
	case a.Lag() > aofBehind:
		err = errors.New("the disk is too slow for the write load")
	case !l.counts.Load() && a.HoldsReplies():
		err = l.bindToDump()
		l.changes = l.o.Changes()
		l.counts.Store(err == nil)
		l.failed.Store(err != nil)
		l.baseTook = time.Since(l.started)
	}
	if err != nil {
		l.warnStopped(err)
		l.stop(err)
	}
}

func (l *WriteLog) warnStopped(why error) {
	l.failed.Store(true)
	l.o.Log.Warning("Stopping the write log in %s: %v. A crash now loses the writes until the next save",
		l.files.dir, config.Reason(why))
}

// stop ends the writer. The files stay if they have ever counted. The caller holds mu.
func (l *WriteLog) stop(why error) {
	l.noteSynced()
	l.counts.Store(false)
	l.failure = cmp.Or(why, errors.New("the write log has ended"))
	if a := l.file.Load(); a != nil {
		l.size = a.Stats().Size
		if why != errtext.ErrStopping { // the node goes on acknowledging writes
			_ = a.switchOff() // only the proof of the node's AOF can make it fail
		}
		a.Close() // first, so that DiskWait and LimitLag see a writer that hangs
		l.file.Store(nil)
		l.o.AOF.standIn.Store(nil)
	}
	if l.files != nil && !l.files.everCounted() {
		l.remove()
	}
}

// remove deletes the files of a log that is stopped. The caller holds mu.
func (l *WriteLog) remove() {
	if l.files == nil {
		return
	}
	if err := l.files.remove(); err != nil {
		l.o.Log.Warning("Cannot remove the write log in %s: %v", l.files.dir, config.Reason(err))
	}
	l.setFiles(nil)
}

// end stops the log and deletes it. The caller holds mu.
func (l *WriteLog) end() {
	l.stop(nil)
	l.remove()
	l.imports.Store(false)
}

// noteSynced updates reached. The offsets of a replica may count in another history. The caller holds mu.
func (l *WriteLog) noteSynced() {
	if a := l.file.Load(); a != nil && l.counts.Load() && a.HoldsReplies() && !l.o.Repl.Replica.Load() {
		l.reached = snapshot.FileEnd{ID: l.o.Repl.Identity().ID, Offset: a.synced.Load()}
	}
}

// Close ends the log with the node. Nothing is appended to the stream any more.
func (l *WriteLog) Close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stop(errtext.ErrStopping)
	defer l.setFiles(nil)
	switch {
	case l.files == nil, !l.serving.Load():
	case l.imports.Load():
		// Release 0.6.0 would continue the log, and replace the RDB file without regard to a symbolic link.
		if valid, _ := l.files.supersedes(); valid && l.files.base().Symbolic() && l.pinBase() == nil {
			_ = l.files.supersede(true, "") // the earlier list is valid too
		}
	case l.saved == l.o.Repl.Stream.Offset(), !l.o.Snapshots.HasSaveRules():
		l.remove()
	case l.o.Snapshots.FilesFrozen(): // SHUTDOWN NOSAVE
		if err := l.files.revoke(); err != nil {
			l.o.Log.Warning("Cannot discard the write log in %s: %v. Remove it to start from the RDB file",
				l.files.dir, config.Reason(err))
		}
	}
}

// LimitLag frees the stream behind a writer that is too slow, if clients do not wait for it. Call it
// periodically. It does not take mu, whose holder may be waiting for the same disk.
func (l *WriteLog) LimitLag() {
	a := l.file.Load()
	if a == nil {
		return
	}
	w := a.Current()
	if w == nil {
		return
	}
	limit := func(c *replication.Cursor) {
		if c != nil && c.Lag() > aofBehind {
			c.Detach()
		}
	}
	if r := w.turns.Load(); r != nil {
		limit(r.cursor)
	}
	limit(w.cursor.Load())
}

// DiskWait is like AOF.DiskWait.
func (l *WriteLog) DiskWait() time.Duration {
	if a := l.file.Load(); a != nil {
		return a.DiskWait()
	}
	return 0
}

// RequestSync is like AOF.RequestSync.
func (l *WriteLog) RequestSync() {
	if a := l.file.Load(); a != nil {
		a.RequestSync()
	}
}

// Rename is like AOF.Rename.
func (l *WriteLog) Rename(id string, offset int64) {
	if a := l.file.Load(); a != nil {
		a.Rename(id, offset)
	}
}

// SetHollow is like AOF.SetHollow.
func (l *WriteLog) SetHollow(hollow bool) {
	l.hollow.Store(hollow)
	if a := l.file.Load(); a != nil {
		a.SetHollow(hollow)
	}
}

// RewriteStrayed is like AOF.RewriteStrayed.
func (l *WriteLog) RewriteStrayed() {
	if a := l.file.Load(); a != nil {
		a.RewriteStrayed()
	}
}

// logHost keeps the write log from refusing writes, and from WAITAOF.
type logHost struct{ Host }

func (logHost) Synced()            {}
func (logHost) RefuseWrites(error) {}
func (logHost) Disabled()          {}

// noArchive is the archive as the write log sees it: the archive never reads that log.
type noArchive struct{}

func (noArchive) ScanAOF(Command) bool { return false }
func (noArchive) LoadedAOF(*Tail)      {}
func (noArchive) AwaitUpload(int64)    {}
