package appendonly

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

// aofLock keeps other nodes away from the files of one appendfilename in one AOF directory.
type aofLock struct {
	dir  *os.File // shared lock: excludes earlier releases, which lock the whole directory
	name *os.File // exclusive lock on <appendfilename>.lock; nil if that cannot be created
}

var errDirInUse = errors.New("another process uses it; give each node its own dir or appendfilename")

// aofDir is the AOF directory that the configuration names now.
func (a *AOF) aofDir() string {
	dir := filepath.Join(a.cfg.String("dir"), a.cfg.String("appenddirname"))
	if abs, err := filepath.Abs(dir); err == nil { // the working directory may change
		return abs
	}
	return dir
}

// lockDir creates the directory if necessary and locks the files of that name in it.
func (a *AOF) lockDir(dir, name string) (err error) {
	a.locksMu.Lock()
	defer a.locksMu.Unlock()
	if slices.ContainsFunc(a.locks, func(l aofLock) bool { return l.covers(dir) }) {
		return nil
	}
	if err := os.Mkdir(dir, filemode.Dir); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	var l aofLock
	if l.dir, err = openLocked(dir, os.O_RDONLY, syscall.LOCK_SH); err != nil {
		return err
	}
	path := filepath.Join(dir, name+".lock")
	l.name, err = openLocked(path, os.O_CREATE|os.O_RDWR, syscall.LOCK_EX)
	if vfs.NoRoom(err) {
		l.name, err = openLocked(path, os.O_RDONLY, syscall.LOCK_EX)
		if errors.Is(err, os.ErrNotExist) { // lock the whole directory instead
			err = syscall.Flock(int(l.dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		}
	}
	if err != nil {
		l.dir.Close()
		return err
	}
	a.locks = append(a.locks, l)
	return nil
}

func openLocked(path string, flag, how int) (*os.File, error) {
	f, err := os.OpenFile(path, flag, filemode.File)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			err = errDirInUse
		}
		return nil, err
	}
	return f, nil
}

// covers reports whether the lock is on dir, which may be another path to the same directory.
func (l aofLock) covers(dir string) bool {
	info, err := l.dir.Stat()
	return err == nil && isSameFile(info, dir)
}

func isSameFile(info os.FileInfo, path string) bool {
	other, err := os.Stat(path)
	return err == nil && os.SameFile(info, other)
}

// unlockExcept releases the locks on all directories but keep, which may be empty.
func (a *AOF) unlockExcept(keep string) {
	a.locksMu.Lock()
	defer a.locksMu.Unlock()
	a.locks = slices.DeleteFunc(a.locks, func(l aofLock) bool {
		if l.covers(keep) {
			return false
		}
		l.name.Close()
		l.dir.Close()
		return true
	})
}

// rewriteInDir is rewriteAOF for BGREWRITEAOF and automatic rewrites. As in Redis, the first rewrite
// after CONFIG SET dir moves the AOF to the new directory, where the next start looks for it.
func (a *AOF) rewriteInDir(w *Writer) bool {
	if w == nil || w.l.Dir() == a.aofDir() {
		return a.rewriteAOF(w, false, nil)
	}
	if info, err := os.Stat(w.l.Dir()); err == nil && isSameFile(info, a.aofDir()) {
		return a.rewriteAOF(w, false, nil)
	}
	a.switching.Lock()
	defer a.switching.Unlock()
	if a.Current() != w || a.starting.Load() || a.hollow.Load() {
		return false
	}
	log, err := a.openAOF()
	if err == nil {
		err = a.switchOff()
	}
	if err != nil {
		a.log.Warning("%v", err)
		a.locksMu.Lock()
		defer a.locksMu.Unlock()
		a.rewrites.fails++ // automatic rewrites back off
		a.rewrites.tried = time.Now()
		return false
	}
	a.log.Notice("Moving the append only file from %s to %s", w.l.Dir(), log.Dir())
	a.switchOn(log)
	return true
}
