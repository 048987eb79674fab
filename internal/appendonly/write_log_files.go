package appendonly

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"clusternode/aof"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

// The directory of a write log is laid out like dir. Its file "supersedes" has the fingerprints of the RDB files
// whose data the log has too: the present one and, during a save, the next. Any other RDB file comes from an operator,
// a full resynchronization or an earlier release, and a start loads that file instead of the log. The list is empty
// after SHUTDOWN NOSAVE. write_log_stamp.go describes its other words.
//
// Release 0.6.0 loads the same directory, ignores the other words of the list, and does not write them back.

const (
	supersedesName = "supersedes"
	// noImportsWord says that the RDB file has all imported keys.
	noImportsWord = "no-imports"
	maxList       = 1 << 10
)

// logFiles are the files of one write log.
type logFiles struct {
	fs   vfs.FS
	dump string // the path of the RDB file
	dir  string
	sub  string // the path of the AOF directory in dir
	name string // appendfilename

	locked *os.File  // dir, if this process has its lock
	words  []string  // of the list, as far as they describe RDB files
	listed fileState // the RDB file, when the list was last written for it alone
}

// at returns the files that belong to another RDB file.
func (f *logFiles) at(dump string) *logFiles {
	dir := dump + strings.TrimPrefix(f.dir, f.dump)
	return &logFiles{fs: f.fs, dump: dump, dir: dir, sub: filepath.Join(dir, filepath.Base(f.sub)), name: f.name}
}

// exist reports whether the directory does.
func (f *logFiles) exist() bool {
	info, err := os.Stat(f.dir)
	return err == nil && info.IsDir()
}

func (f *logFiles) list() string   { return filepath.Join(f.dir, supersedesName) }
func (f *logFiles) parent() string { return filepath.Dir(f.dir) }

// create makes the directory, and locks it.
func (f *logFiles) create() error {
	if err := os.Mkdir(f.dir, filemode.Dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := f.fs.SyncDir(f.parent()); err != nil {
		return err
	}
	return f.lock()
}

// lock keeps other nodes away. Unlike an AOF, an RDB file may be shared by nodes that were started in one directory.
func (f *logFiles) lock() (err error) {
	f.locked, err = openLocked(f.dir, os.O_RDONLY, syscall.LOCK_EX)
	return err
}

func (f *logFiles) unlock() {
	if f.locked != nil {
		f.locked.Close()
		f.locked = nil
	}
}

// everCounted reports false if the node has certainly not relied on the log.
func (f *logFiles) everCounted() bool {
	_, err := f.fs.Size(f.list())
	return f.exist() && !errors.Is(err, fs.ErrNotExist)
}

// useExistingNames makes f name the files that the directory has, even if appendfilename or appenddirname has changed.
func (f *logFiles) useExistingNames() {
	sub, name := retained.LogNames(f.dir, filepath.Base(f.sub), f.name)
	f.sub, f.name = filepath.Join(f.dir, sub), name
}

// supersede records that the log has the data of the RDB file, and of the file next unless that is "".
func (f *logFiles) supersede(imports bool, next string) error {
	dump := stateOf(f.dump)
	id, err := vfs.Fingerprint(f.fs, f.dump)
	if err != nil {
		return err
	}
	words := []string{id, f.stamp(dump)}
	if next != "" {
		if id, err = vfs.Fingerprint(f.fs, next); err != nil {
			return err
		}
		words = append(words, id, f.stamp(stateOf(next)))
	}
	f.words = words
	if err = f.writeList(imports); err == nil && next == "" {
		f.listed = dump
	}
	return err
}

// writeList repeats the last supersede.
func (f *logFiles) writeList(imports bool) error {
	text := strings.Join(f.words, "\n") + "\n"
	if !imports {
		text += noImportsWord + "\n"
	}
	return vfs.Replace(f.fs, f.dir, f.list()+".tmp", f.list(), []byte(text))
}

func (f *logFiles) readList() ([]string, error) {
	text, err := vfs.ReadFile(f.fs, f.list(), maxList)
	return strings.Fields(string(text)), err
}

// supersedes reports whether the log has the data of the present RDB file.
func (f *logFiles) supersedes() (bool, error) {
	if listed, err := vfs.ListsFingerprint(f.fs, f.list(), f.dump); !listed || err != nil {
		return false, err
	}
	words, err := f.readList()
	if err != nil || f.restored(words) {
		return false, err
	}
	lost, err := f.base().Lost(f.dump)
	return !lost && err == nil, err
}

// hasImports reports whether the log may have imported keys that the RDB file lacks.
func (f *logFiles) hasImports() bool {
	words, _ := f.readList() // after an error, it may
	return !slices.Contains(words, noImportsWord)
}

// revoke makes the next start retain the log instead of loading it. It needs no free space.
func (f *logFiles) revoke() error {
	list, err := os.OpenFile(f.list(), os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	return errors.Join(list.Sync(), list.Close())
}

func (f *logFiles) revoked() bool {
	size, err := f.fs.Size(f.list())
	return err == nil && size == 0
}

// base returns nil if the log has none.
func (f *logFiles) base() *aof.BaseLink { return aof.FindBase(f.fs, f.sub, f.name) }

// baseLost reports whether the base was the RDB file, and that has been replaced or removed.
func (f *logFiles) baseLost() bool {
	base := f.base()
	if lost, _ := base.Lost(f.dump); lost || !base.Symbolic() { // whoever reads the base reports an error
		return lost
	}
	// Under rdbchecksum no, only the fingerprint distinguishes two files of the same size.
	listed, err := vfs.ListsFingerprint(f.fs, f.list(), f.dump)
	return !listed && err == nil && !f.revoked()
}

// unlist removes the list, so that the log does not count.
func (f *logFiles) unlist() error {
	if err := f.fs.Remove(f.list()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return f.fs.SyncDir(f.dir)
}

// remove deletes the list first, so that a crash leaves no incomplete log that counts. It fails if the directory has
// files that are not the log's.
func (f *logFiles) remove() error {
	if !f.exist() {
		return nil
	}
	if err := f.unlist(); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(f.list()+".tmp"), os.RemoveAll(f.sub), os.Remove(f.dir))
}

// sizes returns the bytes of the RDB file, and those that deleting a log of this size would free.
func (f *logFiles) sizes(log int64) (dump, own int64) {
	dump, _ = f.fs.Size(f.dump) // a missing file has no size
	if f.base().Is(f.dump) {
		return dump, max(log-dump, 0)
	}
	return dump, log
}
