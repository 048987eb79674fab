package snapshot

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/datasafety/cachefiles"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/vfs"
)

// dumpFile is a dump file that is being written: aside, under a name with the
// process' number, until it is whole and on the disk. Then it takes the place of
// the one before. Whatever happens, dbfilename is a whole file, the old or the new.
type dumpFile struct {
	s          *Service
	dir        string
	path, temp string
	gradual    bool     // rdb-save-incremental-fsync
	f          vfs.File // nil: nothing was written
	size       int64
	sync       osproc.RangeSync
	step       string // what was tried last, as the log calls it
	canceled   atomic.Bool
	moving     sync.Mutex // held while the file gets its name, or is canceled; taken before that of older
	older      *dumpFile  // a file for the same path that was begun earlier and may be unfinished, or nil
	superseded bool       // guarded by moving: a file with newer data has taken the path

	installer Installer // see Successor; may be nil
}

// cancel gives the file up. When it returns, it has its name already or will not get it.
func (d *dumpFile) cancel() {
	d.moving.Lock()
	defer d.moving.Unlock()
	d.canceled.Store(true)
}

// SyncEvery is after how many bytes the system is told to write them.
const SyncEvery = 4 << 20

// newDumpFile begins a file. at is as for Successor.BeginSave.
func newDumpFile(s *Service, at *Start) *dumpFile {
	dir := s.cfg.String("dir")
	d := &dumpFile{
		s: s, dir: dir, path: s.cfg.Path("dbfilename"), temp: filepath.Join(dir, TempName(os.Getpid())),
		gradual: s.saves.gradual.True(),
	}
	if s.successor != nil {
		d.installer = s.successor.BeginSave(d.path, at)
	}
	return d
}

const (
	tempPrefix = "temp-"
	tempSuffix = ".rdb"
)

func TempName(pid int) string { return tempPrefix + strconv.Itoa(pid) + tempSuffix }

// reloadName is TempName for DEBUG RELOAD.
func reloadName(pid int) string { return tempPrefix + "reload-" + strconv.Itoa(pid) + tempSuffix }

// SyncName is the name of a file that is being received; it is swept at the start
// like an unfinished dump.
func SyncName(pid int) string { return tempPrefix + "sync-" + strconv.Itoa(pid) + tempSuffix }

// CacheFiles returns the files that must give way to a snapshot or the AOF on a full disk.
func (s *Service) CacheFiles() cachefiles.Dir {
	return cachefiles.Dir{FS: s.fs, Config: s.cfg, Log: s.log}
}

// Write appends to the file, which the first call makes.
func (d *dumpFile) Write(b []byte) (int, error) {
	defer d.s.saves.watch.Start().Stop()
	if d.f == nil {
		d.step = "fopen"
		f, err := d.s.fs.Create(d.temp)
		if d.s.CacheFiles().Reclaim(err) {
			f, err = d.s.fs.Create(d.temp)
		}
		if d.displaceSuccessor(err) {
			f, err = d.s.fs.Create(d.temp)
		}
		if err != nil {
			d.s.log.Warning("Failed opening the temp RDB file %s (in server root dir %s) for saving: %v", filepath.Base(d.temp), d.dir, config.Reason(err))
			return 0, err
		}
		LockTemp(f)
		d.f, d.step = f, "rdbSaveRio"
	}
	n, err := d.s.CacheFiles().Write(d.f, b)
	if n < len(b) && d.displaceSuccessor(err) {
		written := n
		n, err = d.f.Write(b[written:])
		n += written
	}
	d.size += int64(n)
	if err == nil && d.gradual && d.size-d.sync.UpTo >= SyncEvery {
		err = d.sync.Reach(d.f, d.size)
	}
	return n, err
}

// displaceSuccessor deletes the write log if err says that the disk is full, and reports whether it did. The log stays
// if that could not make enough room.
func (d *dumpFile) displaceSuccessor(err error) bool {
	full := vfs.NoRoom(err) && !errors.Is(err, syscall.EROFS)
	wanted := !d.canceled.Load() && !d.s.FilesFrozen()
	return full && wanted && d.s.successor != nil && d.s.successor.GiveWay(d.path, d.size)
}

// finish makes what was written the dump file if err is nil, and takes it away
// otherwise. It returns why there is no new file.
func (d *dumpFile) finish(err error) error {
	if err == nil {
		err = d.settle()
	} else if d.f != nil {
		d.report(err)
	}
	if d.f != nil {
		_ = d.f.Close() // a second time after settle, which looked at the error
	}
	rename := d.rename
	if d.s.install != nil {
		rename = func() error { return d.s.install(d.temp, d.rename) }
	}
	switch {
	case err == nil && d.installer != nil:
		err = d.installer.Install(d.temp, rename)
	case err == nil:
		err = rename()
	case d.installer != nil:
		d.installer.Abandon()
	}
	if err != nil {
		_ = d.s.fs.Remove(d.temp) // there may be none
		d.s.CacheFiles().Reclaim(err)
	}
	return err
}

// report logs why the file could not be written.
func (d *dumpFile) report(err error) {
	if !errors.Is(err, ErrCanceled) && !errors.Is(err, errtext.ErrStopping) {
		d.s.log.Warning("Write error while saving DB to the disk(%s): %v", d.step, config.Reason(err))
	}
}

// settle brings the file to the disk.
func (d *dumpFile) settle() error {
	if d.gradual { // otherwise a healthy disk may need long for the whole file
		defer d.s.saves.watch.Start().Stop()
	}
	d.step = "fsync"
	err := d.f.Sync()
	if err == nil {
		osproc.DropCache(d.f)
		d.step = "fclose"
		err = d.f.Close()
	}
	if err != nil {
		d.report(err)
	}
	return err
}

// rename puts the file in its place, and the folder's entry on the disk.
func (d *dumpFile) rename() error {
	d.moving.Lock()
	defer d.moving.Unlock()
	if d.canceled.Load() || d.s.FilesFrozen() {
		return ErrCanceled
	}
	if d.superseded { // The data is saved, by the newer file.
		_ = d.s.fs.Remove(d.temp) // otherwise the next save overwrites it
		return nil
	}
	if d.older != nil {
		d.older.moving.Lock()
		defer d.older.moving.Unlock()
	}
	if err := d.s.fs.Rename(d.temp, d.path); err != nil {
		d.s.log.Warning("Error moving temp DB file %s on the final destination %s (in server root dir %s): %v",
			filepath.Base(d.temp), filepath.Base(d.path), d.dir, config.Reason(err))
		return err
	}
	if err := d.s.fs.SyncDir(d.dir); err != nil {
		d.s.log.Warning("Failed to fsync directory while saving DB: %v", config.Reason(err))
		return err
	}
	if d.older != nil {
		d.older.superseded = true
	}
	d.s.log.Notice("DB saved on disk")
	return nil
}

// dropSyncFile removes a dump that only replicas wanted, of a node that keeps
// nothing on the disk (rdb-del-sync-files).
func (s *Service) dropSyncFile(path string) {
	if !s.saves.delSync.True() || len(s.saves.rules.Load().list) > 0 || s.cfg.Bool("appendonly") {
		return
	}
	s.log.Notice("Removing the RDB file used to feed replicas in a persistence-less instance: %s", filepath.Base(path))
	_ = s.fs.Remove(path) // gone already, or the next one will be removed
}

// SweepTemps removes dumps that processes left unfinished when they were killed.
func (s *Service) SweepTemps() {
	dir := s.cfg.String("dir")
	names, err := s.fs.List(dir)
	if err != nil {
		return // saving will say what is wrong
	}
	for _, name := range names {
		pid, ok := tempOwner(name)
		if !ok || pid != os.Getpid() && processAlive(pid) {
			continue
		}
		path := filepath.Join(dir, name)
		if _, err := s.fs.Size(path); err != nil {
			continue // gone, or no file
		}
		if s.tempInUse(path) {
			continue
		}
		if err := s.fs.Remove(path); err == nil {
			s.log.Notice("Removed incomplete temporary file %s", name)
		} else if !errors.Is(err, fs.ErrNotExist) {
			s.log.Warning("Cannot remove incomplete temporary file %s: %v", name, err)
		}
	}
}

// LockTemp marks a temporary file as in use until it is closed. The process ID in its name means
// nothing to a node in another container that shares dir. It reports false if the file is already locked.
func LockTemp(f vfs.File) bool {
	file, ok := f.(*os.File)
	return !ok || !errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB), syscall.EWOULDBLOCK)
}

func (s *Service) tempInUse(path string) bool {
	f, err := s.fs.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	return !LockTemp(f)
}

// tempOwner is the process that a file's name tells of.
func tempOwner(name string) (pid int, ok bool) {
	digits, ok := strings.CutPrefix(name, tempPrefix)
	if !ok {
		return 0, false
	}
	if digits, ok = strings.CutSuffix(digits, tempSuffix); !ok {
		return 0, false
	}
	pid, err := strconv.Atoi(strings.TrimPrefix(strings.TrimPrefix(digits, "reload-"), "sync-"))
	return pid, err == nil && pid > 0 && (TempName(pid) == name || reloadName(pid) == name || SyncName(pid) == name)
}

// processAlive reports whether there is a process of that number.
func processAlive(pid int) bool {
	err := syscall.Kill(pid, 0)
	return err == nil || errors.Is(err, syscall.EPERM)
}
