package scratch

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/storage/spill"
	"clusternode/internal/vfs"
)

// FS implements vfs.FS, and is safe for concurrent use. A file that is removed or replaced loses its data at once, even
// if it is open. Directories cannot be renamed or removed.
type FS struct {
	*tree
	root string
}

// tree is what an FS shares with its subdirectories.
type tree struct {
	blocks blocks
	serial atomic.Int64

	mu   sync.Mutex
	dirs map[string]directory // by absolute path
}

// directory has nil for a subdirectory.
type directory map[string]*content

// New returns an empty file system.
func New() (*FS, error) {
	file, err := spill.Create(os.TempDir())
	if err != nil {
		return nil, fmt.Errorf("%w. Set TMPDIR to a writable directory", err)
	}
	return &FS{root: "/", tree: &tree{blocks: blocks{file: file}, dirs: map[string]directory{"/": {}}}}, nil
}

// Close frees all files.
func (f *FS) Close() { f.blocks.file.Close() }

// Unnamed returns a file that is in no directory.
func (f *FS) Unnamed() *File { return &File{content: &content{blocks: &f.blocks}} }

// CreateTemp creates a file whose name is prefix and a unique number.
func (f *FS) CreateTemp(prefix string) *File {
	file := f.Unnamed()
	file.name = fmt.Sprint(prefix, f.serial.Add(1))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dirs[f.root][file.name] = file.content
	return file
}

// MkdirTemp is like CreateTemp for a directory. It also returns a file system whose root is that directory.
func (f *FS) MkdirTemp(prefix string) (name string, sub *FS) {
	name = fmt.Sprint(prefix, f.serial.Add(1))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dirs[f.root][name] = nil
	f.dirs[f.path(name)] = directory{}
	return name, &FS{tree: f.tree, root: f.path(name)}
}

func (f *FS) path(name string) string { return path.Join(f.root, name) }

// locate returns the directory of a name, or nil, and the name's last element.
func (f *FS) locate(name string) (directory, string) {
	name = f.path(name)
	return f.dirs[path.Dir(name)], path.Base(name)
}

func missing(op, name string) error { return &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist} }

func (f *FS) open(name string, create bool) (vfs.File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	dir, base := f.locate(name)
	if _, exists := dir[base]; create && dir != nil && !exists {
		dir[base] = &content{blocks: &f.blocks}
	}
	if dir[base] == nil {
		return nil, missing("open", name)
	}
	return &File{content: dir[base], name: name}, nil
}

func (f *FS) Open(name string) (vfs.File, error)   { return f.open(name, false) }
func (f *FS) Append(name string) (vfs.File, error) { return f.open(name, true) }

func (f *FS) Create(name string) (vfs.File, error) {
	file, err := f.open(name, true)
	if err != nil {
		return nil, err
	}
	return file, file.Truncate(0)
}

func (f *FS) Rename(from, to string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	fromDir, fromBase := f.locate(from)
	toDir, toBase := f.locate(to)
	moved := fromDir[fromBase]
	if moved == nil || toDir == nil {
		return missing("rename", from)
	}
	delete(fromDir, fromBase)
	if replaced := toDir[toBase]; replaced != nil {
		replaced.Clear()
	}
	toDir[toBase] = moved
	return nil
}

func (f *FS) Remove(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	dir, base := f.locate(name)
	if dir[base] == nil {
		return missing("remove", name)
	}
	dir[base].Clear()
	delete(dir, base)
	return nil
}

func (f *FS) Mkdir(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	dir, base := f.locate(name)
	if dir == nil {
		return missing("mkdir", name)
	}
	if dir[base] != nil || f.dirs[f.path(name)] != nil {
		return &fs.PathError{Op: "mkdir", Path: name, Err: fs.ErrExist}
	}
	dir[base] = nil
	f.dirs[f.path(name)] = directory{}
	return nil
}

func (f *FS) List(name string) ([]string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	dir := f.dirs[f.path(name)]
	if dir == nil {
		return nil, missing("open", name)
	}
	return slices.Sorted(maps.Keys(dir)), nil
}

func (f *FS) Size(name string) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	dir, base := f.locate(name)
	if dir[base] == nil {
		return 0, missing("stat", name)
	}
	return dir[base].Size(), nil
}

// SyncDir does nothing, because no file outlasts the process.
func (f *FS) SyncDir(string) error { return nil }
