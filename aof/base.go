package aof

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"

	"clusternode/internal/vfs"
)

// Base is a base that is being written, beside the log and by another goroutine.
type Base struct {
	// Gradual: it is brought to the disk piece by piece, not all at once at the end
	// (aof-rewrite-incremental-fsync).
	Gradual bool

	fs     vfs.FS
	f      vfs.File
	size   int64
	synced int64
	isRDB  bool

	sum     uint32 // see readPrefix
	trailer string // the last bytes of an RDB
}

// syncEvery is how much of a base comes to the disk at once.
const syncEvery = 4 << 20

// NewBase begins a base. Any goroutine may call it.
func (l *Log) NewBase(isRDB bool) (*Base, error) {
	if err := l.makeDir(); err != nil {
		return nil, err
	}
	f, err := l.fs.Create(l.path(tempPrefix + l.name + ".base"))
	if err != nil {
		return nil, err
	}
	return &Base{fs: l.fs, f: f, isRDB: isRDB}, nil
}

// Write appends to the base.
func (b *Base) Write(p []byte) (int, error) {
	n, err := b.f.Write(p)
	b.size += int64(n)
	b.updateSum(p[:n])
	if err == nil && b.Gradual && b.size-b.synced >= syncEvery {
		b.synced = b.size
		err = b.f.Sync()
	}
	return n, err
}

func (b *Base) updateSum(p []byte) {
	if !b.isRDB {
		b.sum = crc32.Update(b.sum, castagnoli, p)
		return
	}
	b.trailer += string(p[max(len(p)-rdbTrailer, 0):])
	b.trailer = b.trailer[max(len(b.trailer)-rdbTrailer, 0):]
	b.sum = crc32.Checksum([]byte(b.trailer), castagnoli)
}

// Finish brings the base to the disk, or removes it if err is not nil. It returns why
// there is no base.
func (b *Base) Finish(err error) error {
	if err == nil {
		err = b.f.Sync()
	}
	if e := b.f.Close(); err == nil {
		err = e
	}
	if err != nil {
		b.Discard()
	}
	return err
}

// Discard removes a finished base that nobody wants.
func (b *Base) Discard() { _ = b.fs.Remove(b.f.Name()) } // else the next one overwrites it

// Adopt makes a finished base, which is the data when increment from began, the first
// file of the log. What is older is not needed any more; Sweep removes it.
func (l *Log) Adopt(b *Base, from int64) error {
	base := File{Seq: max(l.m.nextBase(), l.taken+1), Kind: KindBase}
	suffix := baseAOFSuffix
	if b.isRDB {
		suffix = baseRDBSuffix
	}
	base.Name = fmt.Sprintf("%s.%d%s", l.name, base.Seq, suffix)
	if err := errors.Join(l.makeDir(), l.settle()); err != nil {
		return err
	}
	if err := l.fs.Rename(b.f.Name(), l.path(base.Name)); err != nil {
		return err
	}
	if err := l.fs.SyncDir(l.dir); err != nil {
		return err
	}
	l.prefixes[base.Name] = prefix{b.size, b.sum}
	m := Manifest{Base: &base, History: l.m.History, Seals: l.m.Seals}
	if !l.listed { // the increment is new
		m.Seals.From = 0
	}
	for _, f := range l.m.Files() {
		if f.Kind == KindIncr && f.Seq >= from {
			m.Incrs = append(m.Incrs, f)
			continue
		}
		f.Kind = KindHistory
		m.History = append(m.History, f)
	}
	if l.f != nil && !l.listed && l.incr.Seq >= from {
		m.Incrs = append(m.Incrs, l.incr)
	}
	if err := l.save(m); err != nil {
		return err
	}
	l.sizes[base.Name] = b.size
	l.listed = l.listed || l.f != nil && l.incr.Seq >= from
	return nil
}

// Sweep removes the files that are not needed any more.
func (l *Log) Sweep() error {
	if err := l.settle(); err != nil || len(l.m.History) == 0 {
		return err
	}
	var errs error
	for _, f := range l.m.History {
		delete(l.sizes, f.Name)
		delete(l.prefixes, f.Name)
		if err := l.removeLazily(l.path(f.Name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = errors.Join(errs, err)
		}
	}
	if errs != nil {
		return errs
	}
	m := l.m
	m.History = nil
	return l.save(m)
}

// removeLazily removes a file without waiting for its blocks to be freed, which can take
// seconds. The file system frees them when the last descriptor is closed.
func (l *Log) removeLazily(path string) error {
	if f, err := l.fs.Open(path); err == nil {
		defer func() { go f.Close() }()
	}
	return l.fs.Remove(path)
}
