package replica

import (
	"fmt"
	"io"
	"os"
	"path/filepath"

	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/activity"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/vfs"
	"clusternode/replication"
)

// receivedFile is a payload on its way to the disk, beside the RDB file, whose name it
// gets once it is whole. The system writes it as it grows.
type receivedFile struct {
	link *Link
	f    vfs.File
	temp string
	size int64
	kept bool
	sync osproc.RangeSync
}

func (l *Link) newReceivedFile() (*receivedFile, error) {
	temp := filepath.Join(filepath.Dir(l.cfg.Path("dbfilename")), snapshot.SyncName(os.Getpid()))
	f, err := l.fs.Create(temp)
	if err != nil {
		return nil, errtext.Phrase("Opening the temp file needed for MASTER <-> REPLICA synchronization: %s", errtext.Cause(err))
	}
	snapshot.LockTemp(f)
	return &receivedFile{link: l, f: f, temp: temp}, nil
}

func (r *receivedFile) Write(b []byte) (int, error) {
	n, err := r.link.snaps.CacheFiles().Write(r.f, b)
	r.size += int64(n)
	if err == nil && r.size-r.sync.UpTo >= snapshot.SyncEvery {
		err = r.sync.Reach(r.f, r.size)
	}
	return n, err
}

// Sync brings the file to the disk.
func (r *receivedFile) Sync() error {
	if err := r.f.Sync(); err != nil {
		return errtext.Phrase("Failed trying to sync the temp DB to disk in MASTER <-> REPLICA synchronization: %s", errtext.Cause(err))
	}
	return nil
}

// End closes the file, and removes it unless it is the RDB file now.
func (r *receivedFile) End() {
	_ = r.f.Close() // it is on the disk, or goes away
	if !r.kept {
		_ = r.link.fs.Remove(r.temp)
	}
}

// Commit is keep that also opens the file for reading.
func (r *receivedFile) Commit() (vfs.File, error) {
	written, err := r.link.fs.Open(r.temp) // its name may stand for a later one soon
	if err != nil {
		return nil, err
	}
	if err := r.keep(); err != nil {
		written.Close()
		return nil, err
	}
	return written, nil
}

// keep makes the file the node's RDB file.
func (r *receivedFile) keep() error {
	l := r.link
	l.snaps.CancelSave("Replica received an RDB file from the master while an RDB save was in progress. Canceling the save to avoid a race")
	return l.writeLog.ReplaceDump(r.rename)
}

func (r *receivedFile) rename() error {
	l := r.link
	name := l.cfg.Path("dbfilename")
	if err := l.fs.Rename(r.temp, name); err != nil {
		return errtext.Phrase("Failed trying to rename the temp DB into %s in MASTER <-> REPLICA synchronization: %s", filepath.Base(name), errtext.Cause(err))
	}
	r.kept = true
	if err := l.fs.SyncDir(filepath.Dir(name)); err != nil {
		return errtext.Phrase("Failed trying to sync DB directory %s in MASTER <-> REPLICA synchronization: %s", filepath.Dir(name), errtext.Cause(err))
	}
	return nil
}

// dropReceived removes the node's RDB file if the node keeps nothing on the disk (rdb-del-sync-files).
func (l *Link) dropReceived() {
	if l.cfg.Bool("rdb-del-sync-files") && len(l.cfg.Strings("save")) == 0 && !l.cfg.Bool("appendonly") {
		l.log.Notice("Removing the RDB file obtained from the master. This replica has persistence disabled")
		_ = l.fs.Remove(l.cfg.Path("dbfilename")) // gone already, or the next one will be removed
	}
}

// syncAndKeep loads the payload as it comes and writes it to the node's RDB file
// meanwhile, which is done sooner than one after the other. The node has no data: a
// payload that is cut off or damaged takes nothing away, and clients are served as
// long as it comes.
func (f *follower) syncAndKeep(wire *replication.Wire, in *payloadReader, a replication.Answer) error {
	file, err := f.link.newReceivedFile()
	if err != nil {
		return err
	}
	defer f.keepAwake(wire)()
	f.link.log.Notice("MASTER <-> REPLICA sync: Loading DB in memory")
	guard := f.link.newLastGuard(in)
	err = f.load(io.TeeReader(guard, file), f.link.snaps.QuietLoading(in.p.Size), a, "socket", true, func() error {
		err := in.ended()
		if err == nil {
			err = file.Sync()
		}
		if err == nil {
			err = file.keep()
		}
		return err
	})
	if err != nil {
		file.End()
		return guard.explain(err)
	}
	osproc.DropCache(file.f)
	_ = file.f.Close() // it is on the disk
	f.link.dropReceived()
	return nil
}

// syncOverFile makes the payload the node's RDB file, and loads that.
func (f *follower) syncOverFile(wire *replication.Wire, in *payloadReader, a replication.Answer) error {
	l := f.link
	file, err := l.newReceivedFile()
	if err != nil {
		return err
	}
	var checked snapshot.Checked
	osproc.Aside(func() {
		activity.File(func() {
			if checked, err = l.check(in, io.TeeReader(in, file), snapshot.CheckFormat); err == nil {
				err = file.Sync()
			}
		})
	})
	if err == nil {
		defer f.keepAwake(wire)()
		err = f.beforeReplace(checked.Keys, false)
	}
	var written vfs.File
	if err == nil {
		written, err = file.Commit()
	}
	file.End()
	if err != nil {
		return err
	}
	defer written.Close()
	defer l.dropReceived()
	l.log.Notice("MASTER <-> REPLICA sync: Loading DB in memory")
	return f.load(written, l.snaps.StartLoading(false, in.p.Offset()), a, "disk", true, nil)
}

// check reads the payload in to its end, through r.
func (l *Link) check(in *payloadReader, r io.Reader, depth snapshot.Depth) (snapshot.Checked, error) {
	checked, err := l.snaps.Check(r, depth)
	if err == nil {
		err = in.ended()
	}
	if err == nil && len(checked.Rest) > 0 {
		err = fmt.Errorf("%d unexpected bytes after the end of the RDB", len(checked.Rest))
	}
	if err != nil {
		return checked, syncFailed("disk", err)
	}
	return checked, nil
}
