package appendonly

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"clusternode/aof"
	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

// The directory of a write log is laid out like dir. Its file "supersedes" has the fingerprints of the RDB files
// whose data the log has too: the present one and, during a save, the next. Any other RDB file comes from an operator,
// a full resynchronization or an earlier release, and a start loads that file instead of the log. The list is empty
// after SHUTDOWN NOSAVE.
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

	locked *os.File // dir, if this process has its lock
	words  []string // of the list, as far as they describe RDB files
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

// supersede records that the log has the data of these RDB files, and of no others.
func (f *logFiles) supersede(imports bool, paths ...string) error {
	var words []string
	for _, path := range paths {
		id, err := vfs.Fingerprint(f.fs, path)
		if err != nil {
			return err
		}
		words = append(words, id, f.anchor()+stamp(path))
	}
	f.words = words
	return f.writeList(imports)
}

// writeList repeats the last supersede.
func (f *logFiles) writeList(imports bool) error {
	text := strings.Join(f.words, "\n") + "\n"
	if !imports {
		text += noImportsWord + "\n"
	}
	return vfs.Replace(f.fs, f.dir, f.list()+".tmp", f.list(), []byte(text))
}

// A backup of the last save has the same fingerprint, but an operator who restores it wants the later writes undone.
// So the list also has the stamp of the RDB file. A copy of the whole directory changes that too, so a stamp counts
// only with the same anchor: the identity of the AOF's lock file, which is never written.

func (f *logFiles) anchor() string {
	var st unix.Stat_t
	if unix.Stat(filepath.Join(f.sub, f.name+".lock"), &st) != nil {
		return "unknown@"
	}
	return fmt.Sprintf("%d.%d@", st.Ino, st.Ctim.Nano())
}

func stamp(path string) string {
	var st unix.Stat_t
	_ = unix.Stat(path, &st) // a missing file has zeros
	return fmt.Sprintf("%d.%d", st.Ino, st.Mtim.Nano())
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
	anchor := f.anchor()
	inPlace := slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(word, anchor) })
	return !inPlace || slices.Contains(words, anchor+stamp(f.dump)), err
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

// dropOverwrittenBase takes the base out of the log if it is the RDB file, and a program has overwritten that.
func (f *logFiles) dropOverwrittenBase() (dropped bool, err error) {
	log, err := aof.Open(f.fs, f.sub, f.name)
	if err != nil || len(log.Files()) == 0 {
		return false, err
	}
	base := log.Files()[0]
	dump, err := os.Stat(f.dump)
	if err != nil || !isSameFile(dump, log.Path(base)) {
		return false, nil
	}
	return log.DropChangedBase()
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
	var st unix.Stat_t
	_ = unix.Stat(f.dump, &st) // a missing file has no size
	if st.Nlink > 1 {
		return st.Size, max(log-st.Size, 0)
	}
	return st.Size, log
}
