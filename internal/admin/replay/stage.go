package replay

import (
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"clusternode/aof"
	"clusternode/internal/vfs"
)

// The paths of a private server's files in its own file system.
const (
	dumpPath = "/dump.rdb"
	aofPath  = "/appendonlydir"
)

// mountedFS shows the root of a file system at dir. A server's dir must be a real directory, because it has the lock files.
type mountedFS struct {
	files vfs.FS
	dir   string
}

func (m mountedFS) inner(name string) string { return strings.TrimPrefix(name, m.dir) }

func (m mountedFS) Open(name string) (vfs.File, error)   { return m.files.Open(m.inner(name)) }
func (m mountedFS) Create(name string) (vfs.File, error) { return m.files.Create(m.inner(name)) }
func (m mountedFS) Append(name string) (vfs.File, error) { return m.files.Append(m.inner(name)) }
func (m mountedFS) Remove(name string) error             { return m.files.Remove(m.inner(name)) }
func (m mountedFS) Mkdir(name string) error              { return m.files.Mkdir(m.inner(name)) }
func (m mountedFS) List(name string) ([]string, error)   { return m.files.List(m.inner(name)) }
func (m mountedFS) Size(name string) (int64, error)      { return m.files.Size(m.inner(name)) }
func (m mountedFS) SyncDir(name string) error            { return m.files.SyncDir(m.inner(name)) }
func (m mountedFS) Rename(from, to string) error         { return m.files.Rename(m.inner(from), m.inner(to)) }

// stagedFS is a private server's file system, in which some names are read-only links to files of source.
type stagedFS struct {
	vfs.FS
	source vfs.FS
	links  map[string]string
}

func newStagedFS(own, source vfs.FS) stagedFS { return stagedFS{own, source, map[string]string{}} }

func (s stagedFS) Open(name string) (vfs.File, error) {
	if target, ok := s.links[path.Clean(name)]; ok {
		return s.source.Open(target)
	}
	return s.FS.Open(name)
}

func (s stagedFS) Size(name string) (int64, error) {
	if target, ok := s.links[path.Clean(name)]; ok {
		return s.source.Size(target)
	}
	return s.FS.Size(name)
}

func (s stagedFS) link(target, name string) error {
	if _, err := s.source.Size(target); err != nil {
		return err
	}
	entry, err := s.createNew(name) // for List
	if err != nil {
		return err
	}
	s.links[name] = target
	return entry.Close()
}

// createNew refuses a manifest that lists a file twice.
func (s stagedFS) createNew(name string) (vfs.File, error) {
	if _, err := s.FS.Size(name); err == nil {
		return nil, &os.PathError{Op: "stage", Path: path.Base(name), Err: os.ErrExist}
	}
	return s.Create(name)
}

// stageAOF builds an AOF directory, and returns the size of its last file. The server truncates that file and appends to
// it, so it is a copy. The others are links.
func (s stagedFS) stageAOF(from string, m *aof.Manifest) (size int64, err error) {
	files := m.Files()
	if len(files) == 0 {
		return 0, errors.New("the manifest lists no data files")
	}
	if err := s.Mkdir(aofPath); err != nil {
		return 0, err
	}
	listed := *m
	listed.History = nil
	manifest := path.Join(aofPath, aof.ManifestName("appendonly.aof"))
	if err := vfs.ReplaceUnsynced(s, manifest+".tmp", manifest, listed.Text()); err != nil {
		return 0, err
	}
	for _, f := range files[:len(files)-1] {
		if err := s.link(filepath.Join(from, f.Name), path.Join(aofPath, f.Name)); err != nil {
			return 0, err
		}
	}
	last := files[len(files)-1].Name
	return s.copyFile(filepath.Join(from, last), path.Join(aofPath, last))
}

func (s stagedFS) copyFile(from, to string) (int64, error) {
	in, err := s.source.Open(from)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	out, err := s.createNew(to)
	if err != nil {
		return 0, err
	}
	size, err := io.Copy(out, in)
	return size, errors.Join(err, out.Close())
}
