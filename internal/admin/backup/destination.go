package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"clusternode/internal/storage/archive/store"
	"clusternode/internal/vfs"
)

// IsURL reports whether text is meant as a URL rather than as a path.
func IsURL(text string) bool { return strings.Contains(text, "://") }

// OpenStore returns the store of a backup or an archive, without contacting it. waiting is told why requests are retried.
func OpenStore(url, endpoint, region string, waiting func(why error)) (store.Streaming, error) {
	return store.OpenPatient(store.Location{URL: url, Endpoint: endpoint, Region: region}, waiting)
}

// destination takes the files of a backup.
type destination interface {
	// prepare fails if the destination is in use.
	prepare(ctx context.Context) error
	write(ctx context.Context, name string, content func(io.Writer) error) error
	// remove ignores a missing file, and works even if ctx has ended.
	remove(ctx context.Context, name string) error
}

// folder is a destination that was given as a path.
type folder string

func (f folder) prepare(context.Context) error { return makeEmptyFolder(vfs.OS, string(f)) }

func (f folder) write(_ context.Context, name string, content func(io.Writer) error) error {
	path := filepath.Join(string(f), name)
	if name != sharedName {
		return vfs.ReplaceBy(vfs.OS, string(f), path+unfinished, path, content)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600) // It has password hashes.
	if err != nil {
		return err
	}
	return errors.Join(content(file), file.Sync(), file.Close())
}

func (f folder) remove(_ context.Context, name string) error {
	if err := vfs.OS.Remove(filepath.Join(string(f), name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// makeEmptyFolder refuses a folder with dump files: restore could not tell which of them belong together.
func makeEmptyFolder(f vfs.FS, dir string) error {
	if err := f.Mkdir(dir); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	names, err := f.List(dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if name == IndexName || name == sharedName || strings.HasSuffix(name, dumpSuffix) {
			return fmt.Errorf("%s already exists: use a separate directory for each backup", filepath.Join(dir, name))
		}
	}
	return nil
}

// remote is a destination that was given as a URL.
type remote struct{ store.Streaming }

func (r remote) prepare(ctx context.Context) error {
	for o, err := range r.List(ctx, "", "") {
		if err == nil {
			return fmt.Errorf("%s already exists at that URL: use a separate prefix for each backup", o.Name)
		} else if !errors.Is(err, store.ErrNoDirectory) {
			return err
		}
	}
	return nil
}

func (r remote) write(ctx context.Context, name string, content func(io.Writer) error) error {
	in, out := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		out.CloseWithError(content(out))
	}()
	err := r.Upload(ctx, name, in)
	in.Close()
	<-done
	return err
}

func (r remote) remove(ctx context.Context, name string) error {
	err := store.Cleanup(ctx, func(ctx context.Context) error { return r.Delete(ctx, name) })
	if !errors.Is(err, store.ErrNoDirectory) {
		return err
	}
	return nil
}
