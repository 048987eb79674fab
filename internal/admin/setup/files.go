package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// The files of the directory, and of a node's folder.
const (
	caCertFile   = "ca.crt"
	caKeyFile    = "ca.key"
	profileFile  = "profile"
	templateFile = "template.conf"
	tokenFile    = "metrics-token" // each node's folder has a copy

	confFile     = "clusternode.conf"
	nodeCertFile = "node.crt"
	nodeKeyFile  = "node.key"
	dataDir      = "data"
)

const (
	public  fs.FileMode = 0o644
	private fs.FileMode = 0o600
)

// file is the content of a new file.
type file struct {
	name    string
	content []byte
	mode    fs.FileMode
}

// writer creates files and folders in a directory, and never replaces one.
type writer struct {
	dir     string
	created []string
}

// undo removes what the writer has created.
func (w *writer) undo() {
	for _, path := range slices.Backward(w.created) {
		_ = os.RemoveAll(path) // The caller reports the error that led here.
	}
}

func (w *writer) file(f file) error {
	path := filepath.Join(w.dir, f.name)
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode)
	if err != nil {
		return err
	}
	w.created = append(w.created, path)
	return finish(out, f.content)
}

// folder creates a node's folder. It gets its name only when it is complete.
func (w *writer) folder(name string, files []file) error {
	if isEmptyDir(filepath.Join(w.dir, name)) {
		return w.fill(name, files)
	}
	temp, err := os.MkdirTemp(w.dir, "."+name+".")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	inside := writer{dir: temp}
	for _, f := range files {
		if err := inside.file(f); err != nil {
			return err
		}
	}
	if err := os.Mkdir(filepath.Join(temp, dataDir), 0o700); err != nil {
		return err
	}
	if err := syncDir(temp); err != nil {
		return err
	}
	path := filepath.Join(w.dir, name)
	if err := os.Rename(temp, path); err != nil { // This fails if the folder exists.
		return err
	}
	w.created = append(w.created, path)
	return nil
}

// finish writes, syncs and closes a file.
func finish(f *os.File, content []byte) error {
	_, err := f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// exists is also true if that cannot be determined, so that the caller goes on to an operation that reports why.
func exists(path string) bool {
	_, err := os.Lstat(path)
	return !errors.Is(err, fs.ErrNotExist)
}
