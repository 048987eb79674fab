package appendonly

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"clusternode/internal/vfs"
)

// The directory of an import log is laid out like dir. Its file "supersedes" has the fingerprints of the RDB files
// whose data the log has too: the present one and, during a save, the next. Any other RDB file comes from an operator,
// a full resynchronization or an earlier release, and a start loads that file instead of the log.

const (
	supersedesName = "supersedes"
	maxSupersedes  = 1 << 10
	// fingerprintBytes of each end of an RDB file have its time, its replication offset and its checksum.
	fingerprintBytes = 4 << 10
)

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
	if err := os.Mkdir(f.dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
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
		id, err := f.fingerprint(path)
		if err != nil {
			return err
		}
		text = fmt.Appendln(text, id)
	}
	return vfs.Replace(f.fs, f.dir, f.list()+".tmp", f.list(), text)
}

// supersedes reports whether the log has the data of the present RDB file.
func (f *importFiles) supersedes() (bool, error) {
	text, err := vfs.ReadFile(f.fs, f.list(), maxSupersedes)
	if err != nil {
		return false, err
	}
	id, err := f.fingerprint(f.dump)
	return slices.Contains(strings.Fields(string(text)), id), err
}

// fingerprint identifies an RDB file by its content, so that a copy of the node's directory has the same one.
func (f *importFiles) fingerprint(path string) (string, error) {
	file, err := f.fs.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "none", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	for _, from := range []int64{0, max(info.Size()-fingerprintBytes, 0)} {
		if _, err := io.Copy(sum, io.NewSectionReader(file, from, fingerprintBytes)); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%d:%x", info.Size(), sum.Sum(nil)), nil
}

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
