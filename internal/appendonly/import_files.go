package appendonly

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

// The directory of an import log is laid out like dir. Its file "supersedes" has the fingerprints of the RDB files
// whose data the log has too: the present one and, during a save, the next. Any other RDB file comes from an operator,
// a full resynchronization or an earlier release, and a start loads that file instead of the log.

const supersedesName = "supersedes"

// importFiles are the files of one import log.
type importFiles struct {
	fs   vfs.FS
	dump string // the path of the RDB file
	dir  string
	sub  string // appenddirname
}

// exist reports whether the directory does.
func (f *importFiles) exist() bool {
	info, err := os.Stat(f.dir)
	return err == nil && info.IsDir()
}

func (f *importFiles) list() string { return filepath.Join(f.dir, supersedesName) }

func (f *importFiles) create() error {
	if err := os.Mkdir(f.dir, filemode.Dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return f.fs.SyncDir(filepath.Dir(f.dir))
}

// everCounted reports false if the node has certainly not relied on the log.
func (f *importFiles) everCounted() bool {
	_, err := f.fs.Size(f.list())
	return f.exist() && !errors.Is(err, fs.ErrNotExist)
}

// supersede records that the log has the data of these RDB files, and of no others.
func (f *importFiles) supersede(paths ...string) error {
	var text []byte
	for _, path := range paths {
		id, err := vfs.Fingerprint(f.fs, path)
		if err != nil {
			return err
		}
		text = fmt.Appendln(text, id)
	}
	return vfs.Replace(f.fs, f.dir, f.list()+".tmp", f.list(), text)
}

// supersedes reports whether the log has the data of the present RDB file.
func (f *importFiles) supersedes() (bool, error) { return vfs.ListsFingerprint(f.fs, f.list(), f.dump) }

// remove deletes the list first, so that a crash leaves no incomplete log that counts. It fails if the directory has
// files that are not the log's.
func (f *importFiles) remove() error {
	if !f.exist() {
		return nil
	}
	if err := f.fs.Remove(f.list()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := f.fs.SyncDir(f.dir); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(f.list()+".tmp"), os.RemoveAll(filepath.Join(f.dir, f.sub)), os.Remove(f.dir))
}
