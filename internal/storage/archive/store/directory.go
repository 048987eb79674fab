package store

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// temporaryPrefix begins the name of a file that is being written. Such files are directly in the root.
	temporaryPrefix = ".upload-"
	// staleAfter is how long a temporary file must be unchanged before it counts as left by a crash.
	staleAfter = time.Hour
)

// directory is a Store with one file for each object. Several processes may share it. Each request opens the root
// anew, so that a volume can be mounted or replaced meanwhile.
type directory struct {
	path    string
	sweptAt atomic.Int64 // Unix seconds
}

func (d *directory) Close() {}

func (d *directory) open(ctx context.Context) (*os.Root, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(d.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", d.path, ErrNoDirectory)
	}
	return root, err
}

// create is like open, but creates the last element of the path.
func (d *directory) create(ctx context.Context) (*os.Root, error) {
	root, err := d.open(ctx)
	if !errors.Is(err, ErrNoDirectory) {
		return root, err
	}
	parent := filepath.Dir(d.path)
	if err := os.Mkdir(d.path, 0o700); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w", parent, ErrNoDirectory)
	} else if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	if err := syncAndClose(os.Open(parent)); err != nil {
		return nil, err
	}
	return d.open(ctx)
}

func (d *directory) Put(ctx context.Context, name string, data []byte) error {
	return d.Upload(ctx, name, bytes.NewReader(data))
}

func (d *directory) Upload(ctx context.Context, name string, content io.Reader) error {
	if err := checkNames(name); err != nil {
		return err
	}
	root, err := d.create(ctx)
	if err != nil {
		return err
	}
	defer root.Close()
	d.sweep(root)
	temporary := temporaryPrefix + rand.Text()
	if err = writeFile(root, temporary, content); err == nil {
		err = publish(root, temporary, name)
	}
	if err != nil {
		root.Remove(temporary)
		return d.explainWrite(err)
	}
	return nil
}

// explainWrite leaves out the random name of the temporary file, so that a lasting fault has a constant message.
func (d *directory) explainWrite(err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("the store is full: no space left in %s", d.path)
	}
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("cannot write to %s: %w", d.path, failed.Err)
	}
	return err
}

func writeFile(root *os.Root, name string, content io.Reader) error {
	file, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err := io.Copy(file, content); err != nil {
		file.Close()
		return err
	}
	return syncAndClose(file, nil)
}

// publish renames a file and makes the new name durable.
func publish(root *os.Root, temporary, name string) error {
	err := root.Rename(temporary, name)
	// A concurrent Delete can remove a folder for as long as it is empty.
	for try := 0; try < 100 && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist)); try++ {
		if err = root.MkdirAll(path.Dir(name), 0o700); err == nil {
			err = root.Rename(temporary, name)
		}
	}
	// Another process may have created any of the folders without having synced it yet.
	for err == nil && name != "." {
		name = path.Dir(name)
		err = syncAndClose(root.Open(name))
	}
	return err
}

func syncAndClose(file *os.File, err error) error {
	if err != nil {
		return err
	}
	if err := file.Sync(); err != nil {
		file.Close()
		return err
	}
	return file.Close()
}

// sweep removes stale temporary files. It ignores errors, because a later sweep tries again.
func (d *directory) sweep(root *os.Root) {
	if time.Since(time.Unix(d.sweptAt.Load(), 0)) < staleAfter {
		return
	}
	d.sweptAt.Store(time.Now().Unix())
	entries, _ := fs.ReadDir(root.FS(), ".")
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), temporaryPrefix) {
			continue
		}
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > staleAfter {
			root.Remove(entry.Name())
		}
	}
}

func (d *directory) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	return get(ctx, d, name, limit)
}

func (d *directory) Download(ctx context.Context, name string) (io.ReadCloser, int64, error) {
	if err := checkNames(name); err != nil {
		return nil, 0, err
	}
	root, err := d.open(ctx)
	if err != nil {
		return nil, 0, err
	}
	defer root.Close()
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0) // opening a FIFO must not block
	if isAbsent(err) {
		err = missingError(name)
	}
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = missingError(name)
	}
	if err != nil {
		file.Close()
		return nil, 0, err
	}
	return file, info.Size(), nil
}

func (d *directory) Delete(ctx context.Context, names ...string) error {
	if err := checkNames(names...); err != nil || len(names) == 0 {
		return err
	}
	root, err := d.open(ctx)
	if err != nil {
		return err
	}
	defer root.Close()
	folders := map[string]bool{}
	for _, name := range names {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := root.Remove(name); err != nil && !isAbsent(err) && !errors.Is(err, syscall.ENOTEMPTY) {
			return err
		}
		folders[path.Dir(name)] = true
	}
	for folder := range folders {
		for folder != "." && removeIfEmpty(root, folder) {
			folder = path.Dir(folder)
		}
		// Callers order their deletions, for example a manifest before its data.
		if err := syncAndClose(openFolder(root, folder)); err != nil && !isAbsent(err) {
			return err
		}
	}
	return nil
}

func removeIfEmpty(root *os.Root, folder string) bool {
	info, err := root.Lstat(folder)
	return err == nil && info.IsDir() && root.Remove(folder) == nil
}

func openFolder(root *os.Root, folder string) (*os.File, error) {
	return root.OpenFile(path.Clean(folder), os.O_RDONLY|syscall.O_DIRECTORY, 0)
}

func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}
