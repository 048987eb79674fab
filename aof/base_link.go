package aof

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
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

// DropChangedBase takes the base out of the manifest if it is not the file that the log has adopted, and reports
// whether it did. A linked base changes when a program overwrites its other name.
func (l *Log) DropChangedBase() (dropped bool, err error) {
	if l.m.Base == nil {
		return false, nil
	}
	base := *l.m.Base
	f, err := l.fs.Open(l.Path(base))
	if err != nil {
		return false, err
	}
	defer f.Close()
	actual, err := readPrefix(base, f, l.sizes[base.Name])
	if err != nil || actual == l.prefixes[base.Name] {
		return false, err
	}
	m := l.m
	m.Base = nil
	err = l.save(m)
	return err == nil, err
}
