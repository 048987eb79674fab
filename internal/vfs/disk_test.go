package vfs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// text is a file as a test sees it, "" if there is none.
func text(t *testing.T, f FS, name string) string {
	file, err := f.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return ""
	}
	require.NoError(t, err)
	defer file.Close()
	b, err := io.ReadAll(file)
	require.NoError(t, err)
	return string(b)
}

func write(f FS, name, text string, sync bool) error {
	file, err := f.Create(name)
	if err != nil {
		return err
	}
	_, err = io.WriteString(file, text)
	if sync {
		err = errors.Join(err, file.Sync())
	}
	return errors.Join(err, file.Close())
}

// twin does the same on the machine's file system and on a Disk, and sees that both
// answer alike.
type twin struct {
	t     *testing.T
	r     *rand.Rand
	fs    [2]FS
	files [2]File
	trace []string
}

// alike calls f for both, which must return the same value and kind of error.
func (w *twin) alike(what string, f func(i int) (any, error)) {
	var values [2]any
	var errs [2]error
	for i := range w.fs {
		values[i], errs[i] = f(i)
	}
	w.trace = append(w.trace, what)
	trace := strings.Join(w.trace, "\n")
	require.Equal(w.t, values[0], values[1], trace)
	for _, kind := range []error{nil, fs.ErrNotExist, fs.ErrExist, syscall.EISDIR, syscall.ENOTEMPTY, fs.ErrClosed, io.EOF} {
		require.Equal(w.t, errors.Is(errs[0], kind), errors.Is(errs[1], kind), "%s\n%v, %v", trace, errs[0], errs[1])
	}
}

func (w *twin) step(root string) {
	pick := func() string {
		return filepath.Join(root, []string{"a", "b", "d", "d/a", "d/b", "missing/a"}[w.r.IntN(6)])
	}
	name, other, n := pick(), pick(), w.r.IntN(700)
	on := func(f func(File) (any, error)) func(int) (any, error) {
		return func(i int) (any, error) {
			if w.files[i] == nil {
				return nil, nil
			}
			return f(w.files[i])
		}
	}
	open := func(f func(FS) (File, error)) func(int) (any, error) {
		return func(i int) (any, error) {
			file, err := f(w.fs[i])
			if err == nil {
				if w.files[i] != nil {
					w.files[i].Close()
				}
				w.files[i] = file
				return file.Name(), nil
			}
			return nil, err
		}
	}
	switch w.r.IntN(13) {
	case 0:
		w.alike("create "+name, open(func(f FS) (File, error) { return f.Create(name) }))
	case 1:
		w.alike("append "+name, open(func(f FS) (File, error) { return f.Append(name) }))
	case 2, 3:
		w.alike(fmt.Sprint("write ", n), on(func(f File) (any, error) { return f.Write(bytes.Repeat([]byte{byte(n)}, n)) }))
	case 4:
		w.alike(fmt.Sprint("truncate ", n), on(func(f File) (any, error) { return nil, f.Truncate(int64(n)) }))
	case 5:
		w.alike("sync", on(func(f File) (any, error) { return nil, f.Sync() }))
	case 6:
		w.alike("stat", on(func(f File) (any, error) {
			info, err := f.Stat()
			if err != nil {
				return nil, err
			}
			return []any{info.Size(), info.Mode().IsRegular(), info.Name()}, nil
		}))
	case 7:
		if name != other && filepath.Base(name) != "d" { // Disk renames no folders
			w.alike("rename "+name+" "+other, func(i int) (any, error) { return w.fs[i].Rename(name, other) == nil, nil })
		}
	case 8:
		w.alike("remove "+name, func(i int) (any, error) { return nil, w.fs[i].Remove(name) })
	case 9:
		w.alike("mkdir d", func(i int) (any, error) { return nil, w.fs[i].Mkdir(filepath.Join(root, "d")) })
	case 10:
		w.alike("list "+filepath.Dir(name), func(i int) (any, error) { return w.fs[i].List(filepath.Dir(name)) })
	case 11:
		w.alike("close", on(func(f File) (any, error) { return nil, f.Close() }))
	case 12:
		w.alike("read "+name, func(i int) (any, error) {
			size, err := w.fs[i].Size(name)
			if err != nil {
				return nil, w.fs[i].SyncDir(root)
			}
			file, err := w.fs[i].Open(name)
			require.NoError(w.t, err)
			defer file.Close()
			part := make([]byte, 100)
			got, err := file.ReadAt(part, int64(n))
			return []any{size, text(w.t, w.fs[i], name), string(part[:got])}, err
		})
	}
}

// TestDiskIsAFileSystem: it answers as the machine's does.
func TestDiskIsAFileSystem(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(25) {
		root := t.TempDir()
		w := &twin{t: t, r: rand.New(rand.NewPCG(seed, 0)), fs: [2]FS{OS, NewDisk(root)}}
		for range 150 {
			w.step(root)
		}
		for _, f := range w.files {
			if f != nil {
				f.Close()
			}
		}
	}
}

// TestDiskFaults: each kind of fault, and what is left then.
func TestDiskFaults(t *testing.T) {
	d := NewDisk("/data")
	d.Fail("write a", syscall.EIO, 1)
	require.ErrorIs(t, write(d, "/data/a", "0123456789", true), syscall.EIO)
	require.Equal(t, "01234", text(t, d, "/data/a"), "a short write")
	require.NoError(t, write(d, "/data/a", "0123456789", true))

	d.SetCapacity(16)
	require.ErrorIs(t, write(d, "/data/b", "0123456789", true), syscall.ENOSPC)
	require.Equal(t, "012345", text(t, d, "/data/b"))
	require.NoError(t, d.Remove("/data/a"))
	require.NoError(t, write(d, "/data/b", "0123456789", true), "there is room again")
	d.Heal()

	d.Fail("", syscall.EROFS, Always)
	for range 2 {
		require.ErrorIs(t, write(d, "/data/c", "x", true), syscall.EROFS)
		require.ErrorIs(t, d.Remove("/data/b"), syscall.EROFS)
		require.ErrorIs(t, d.Rename("/data/b", "/data/c"), syscall.EROFS)
	}
	require.Equal(t, "0123456789", text(t, d, "/data/b"))
	d.Heal()
	require.NoError(t, d.Rename("/data/b", "/data/c"))
	require.Equal(t, []string{
		"create a", "write a 5 of 10 bytes: input/output error", "sync a",
		"create a", "write a 10 bytes", "sync a",
		"create b", "write b 6 of 10 bytes: no space left on device", "sync b", "remove a",
		"create b", "write b 10 bytes", "sync b",
		"create c: read-only file system", "remove b: read-only file system", "rename b c: read-only file system",
		"create c: read-only file system", "remove b: read-only file system", "rename b c: read-only file system",
		"rename b c",
	}, d.Log())
}
