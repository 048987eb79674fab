package aof

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
)

// upgrade makes a single-file AOF, as written before Redis 7, the base of the log. names are the
// entries of the AOF directory.
//
// The steps have Redis' order, so either server can finish an upgrade that the other began: create
// the directory, write a manifest that names the file, move the file. Earlier releases moved the
// file first.
func (l *Log) upgrade(names []string) error {
	moved := slices.Contains(names, l.name)
	listed := l.m.Base != nil
	if len(l.m.Incrs) > 0 || listed && (l.m.Base.Name != l.name || moved) {
		return nil
	}
	parent := filepath.Dir(l.dir)
	from := filepath.Join(parent, l.name)
	if moved {
		from = l.path(l.name)
	}
	if _, err := l.fs.Size(from); errors.Is(err, fs.ErrNotExist) || from == l.dir {
		return nil
	} else if err != nil {
		return err
	}
	if err := l.makeDir(); err != nil {
		return err
	}
	if err := l.save(Manifest{Base: &File{Name: l.name, Seq: 1, Kind: KindBase}}); err != nil {
		return err
	}
	if !moved {
		if err := l.fs.Rename(from, l.path(l.name)); err != nil {
			return err
		}
	}
	if err := l.fs.SyncDir(l.dir); err != nil {
		return err
	}
	l.Upgraded = true
	return l.fs.SyncDir(parent)
}
