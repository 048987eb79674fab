package aof

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"clusternode/internal/vfs"
)

// LinkBase makes a finished base of a synced RDB file, by a hard link. Any goroutine may call it.
func (l *Log) LinkBase(path string) (*Base, error) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, err
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, errors.Join(err, syscall.EINVAL)
	}
	if err := l.makeDir(); err != nil {
		return nil, err
	}
	// NewBase must not use this name: it would truncate a link that a crash has left, and with it the RDB file.
	temp := l.path(tempPrefix + l.name + ".link")
	if err := l.fs.Remove(temp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err := os.Link(path, temp); err != nil {
		return nil, err
	}
	b := &Base{fs: l.fs, isRDB: true}
	if b.f, err = l.fs.Open(temp); err == nil {
		defer b.f.Close()
		err = b.describe()
	}
	if err != nil {
		_ = l.fs.Remove(temp) // otherwise the next call does
		return nil, err
	}
	return b, nil
}

// describe computes the size and the checksum of a linked base. It syncs the file, which an operator may have copied.
func (b *Base) describe() error {
	info, err := b.f.Stat()
	if err != nil {
		return err
	}
	p, err := readPrefix(File{Name: baseRDBSuffix}, b.f, info.Size())
	b.size, b.sum = p.size, p.sum
	return errors.Join(err, b.f.Sync())
}

// BaseLink is the base of a log on disk, which may be another name of an RDB file outside the log. A hard link keeps
// its data when that file is replaced, but programs such as gzip refuse a file that has one. A symbolic link leaves
// the file as it is, and is valid only while that file has the same content.
//
// No rewrite may end between FindBase and the last use of its result.
type BaseLink struct {
	fs   vfs.FS
	file File
	path string
	temp string
	sum  prefix
}

// FindBase returns the base that a manifest lists. It returns nil if there is none or the manifest cannot be read.
func FindBase(f vfs.FS, dir, name string) *BaseLink {
	l := &Log{fs: f, dir: dir, name: name, prefixes: map[string]prefix{}}
	if l.readManifest() != nil || l.m.Base == nil {
		return nil
	}
	base := *l.m.Base
	return &BaseLink{f, base, l.Path(base), l.path(tempPrefix + name + ".relink"), l.m.prefixes[base.Name]}
}

// Is reports whether the base and path are the same file. b may be nil.
func (b *BaseLink) Is(path string) bool { return b != nil && sameFile(b.path, path) }

func sameFile(a, b string) bool {
	first, _ := os.Stat(a) // nil is the same as no file
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}

// Symbolic reports whether the base is a symbolic link. b may be nil.
func (b *BaseLink) Symbolic() bool {
	if b == nil {
		return false
	}
	_, err := os.Readlink(b.path)
	return err == nil
}

// Lost reports whether the base is a link to path, and that file was removed or has other data now. b may be nil.
func (b *BaseLink) Lost(path string) (bool, error) {
	if !b.Symbolic() && !b.Is(path) {
		return false, nil
	}
	matches, err := b.matches(b.path)
	return !matches && err == nil, err
}

// matches reports whether the file at path has the size and the checksum that the manifest has for the base.
func (b *BaseLink) matches(path string) (bool, error) {
	f, err := b.fs.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return false, err
	}
	actual, err := readPrefix(b.file, f, info.Size())
	return actual == b.sum, err
}

// ReferTo makes the base a symbolic link to path, if it is a hard link to that file. It also does so if the base is
// missing and that file has its data, because some programs copy a directory without its symbolic links. b may be nil.
func (b *BaseLink) ReferTo(path string) error {
	if b == nil || b.Symbolic() {
		return nil
	}
	if _, err := os.Lstat(b.path); errors.Is(err, fs.ErrNotExist) {
		if matches, err := b.matches(path); !matches {
			return err
		}
	} else if !b.Is(path) {
		return nil
	}
	target, err := filepath.Rel(filepath.Dir(b.path), path) // so that a copy of the directory refers to its own file
	if err != nil {
		return err
	}
	return b.replace(os.Symlink, target)
}

// Pin turns a symbolic link into a hard link, so that the file that it refers to can be replaced. b may be nil.
func (b *BaseLink) Pin() error {
	if !b.Symbolic() {
		return nil
	}
	target, err := filepath.EvalSymlinks(b.path)
	if err != nil {
		return err
	}
	return b.replace(os.Link, target)
}

// replace makes the base a new link to target, atomically.
func (b *BaseLink) replace(link func(target, name string) error, target string) error {
	_ = os.Remove(b.temp) // a crash may have left it
	defer os.Remove(b.temp)
	if err := link(target, b.temp); err != nil {
		return err
	}
	// A relative link leads elsewhere if one of the directories is itself a symbolic link.
	if matches, err := b.matches(b.temp); !matches {
		return cmp.Or(err, fmt.Errorf("%s does not have the data of %s", target, b.path))
	}
	if err := b.fs.Rename(b.temp, b.path); err != nil {
		return err
	}
	return b.fs.SyncDir(filepath.Dir(b.path))
}
