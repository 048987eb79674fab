package vfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/filemode"
)

// FS is what files are made and replaced with. Errors are those of package os:
// errors.Is finds fs.ErrNotExist, fs.ErrExist, syscall.ENOSPC ... in them.
type FS interface {
	// Open opens a file for reading.
	Open(name string) (File, error)
	// Create makes an empty file for writing; one that exists is emptied.
	Create(name string) (File, error)
	// Append opens a file for writing at its end, and makes it if there is none.
	Append(name string) (File, error)
	Rename(from, to string) error
	Remove(name string) error
	// Mkdir makes a folder. One that exists is an error, fs.ErrExist.
	Mkdir(name string) error
	// List returns the names in a folder, sorted.
	List(name string) ([]string, error)
	// Size is the length of a file in bytes.
	Size(name string) (int64, error)
	// SyncDir brings the names in a folder to the disk.
	SyncDir(name string) error
}

// File is an open file.
type File interface {
	io.Reader
	io.ReaderAt
	io.Writer
	io.Closer
	// Truncate changes the length; a file that is being written goes on at its end.
	Truncate(size int64) error
	// Sync brings the bytes and the length to the disk. When it fails, what was
	// written since the last Sync may be lost, and a later Sync does not tell.
	Sync() error
	// Stat tells the length of this file, whatever its name means by now.
	Stat() (fs.FileInfo, error)
	Name() string
}

// OS is the machine's own file system.
var OS FS = osFS{}

// osFS marks its calls for the watchdog, because the holder of a lock may be waiting for one.
type osFS struct{}

// marked is activity.File for a function with a result.
func marked[T any](f func() (T, error)) (v T, err error) {
	activity.File(func() { v, err = f() })
	return v, err
}

// open keeps a nil *os.File out of the interface.
func open(name string, flag int) (File, error) {
	f, err := marked(func() (*os.File, error) { return os.OpenFile(name, flag, filemode.File) })
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (osFS) Open(name string) (File, error) { return open(name, os.O_RDONLY) }
func (osFS) Create(name string) (File, error) {
	return open(name, os.O_CREATE|os.O_TRUNC|os.O_APPEND|os.O_WRONLY)
}
func (osFS) Append(name string) (File, error) {
	return open(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY)
}
func (osFS) Rename(from, to string) error {
	return activity.FileErr(func() error { return os.Rename(from, to) })
}
func (osFS) Remove(name string) error {
	return activity.FileErr(func() error { return os.Remove(name) })
}
func (osFS) Mkdir(name string) error {
	return activity.FileErr(func() error { return os.Mkdir(name, filemode.Dir) })
}

func (osFS) List(name string) ([]string, error) {
	entries, err := marked(func() ([]os.DirEntry, error) { return os.ReadDir(name) })
	if err != nil {
		return nil, err
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	return names, nil
}

func (osFS) Size(name string) (int64, error) {
	info, err := marked(func() (fs.FileInfo, error) { return os.Stat(name) })
	switch {
	case err != nil:
		return 0, err
	case !info.Mode().IsRegular():
		return 0, &fs.PathError{Op: "size", Path: name, Err: errors.New("not a regular file")}
	}
	return info.Size(), nil
}

// SyncDir implements FS. Some file systems have no such call for folders.
func (osFS) SyncDir(name string) error {
	d, err := open(name, os.O_RDONLY)
	if err != nil {
		return err
	}
	err = activity.FileErr(d.Sync)
	if errors.Is(err, syscall.EINVAL) {
		err = nil
	}
	return errors.Join(err, d.Close())
}

// Replace puts a file with these bytes in the place of another, or of none: after
// a cut at any point it is the old one or the new one, whole. The new one is
// written to temp first, in the same folder.
func Replace(f FS, dir, temp, name string, text []byte) error {
	return ReplaceBy(f, dir, temp, name, func(w io.Writer) error {
		_, err := w.Write(text)
		return err
	})
}

// ReplaceBy is Replace for what is written piece by piece.
func ReplaceBy(f FS, dir, temp, name string, write func(io.Writer) error) error {
	err := replace(f, temp, name, func(file File) error {
		if err := write(file); err != nil {
			return err
		}
		return file.Sync()
	})
	if err != nil {
		return err
	}
	return f.SyncDir(dir)
}

// ReplaceUnsynced is Replace for a process that may be killed: when the power goes, the file may have anything in it.
func ReplaceUnsynced(f FS, temp, name string, text []byte) error {
	return replace(f, temp, name, func(file File) error {
		_, err := file.Write(text)
		return err
	})
}

func replace(f FS, temp, name string, write func(File) error) error {
	file, err := f.Create(temp)
	if err == nil {
		err = activity.FileErr(func() error { return errors.Join(write(file), file.Close()) })
	}
	if err == nil {
		err = f.Rename(temp, name)
	}
	if err != nil {
		_ = f.Remove(temp) // the error that matters is known
	}
	return err
}

// ReadFile returns what is in a file, which may have so many bytes at most.
func ReadFile(fs FS, name string, most int64) ([]byte, error) {
	f, err := fs.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := marked(func() ([]byte, error) { return io.ReadAll(io.LimitReader(f, most+1)) })
	if err == nil && int64(len(text)) > most {
		err = fmt.Errorf("%s: more than %d bytes", name, most)
	}
	return text, err
}
