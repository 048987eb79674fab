package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/archive/store"
)

// Stored is a backup at a URL.
type Stored struct {
	Step func(name string) (add func(done, found int64), end func()) // as in Archive

	store store.Streaming
	index []byte
}

// FindStored returns the backup that a store has, or nil.
func FindStored(ctx context.Context, from store.Streaming) (*Stored, error) {
	index, err := from.Get(ctx, IndexName, maxIndex)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return &Stored{store: from, index: index}, err
}

// plainDumpName matches the names that are safe to create in the temporary directory.
var plainDumpName = regexp.MustCompile(`^[\w-]+\.rdb$`)

func (s *restoreRun) restoreStored() (*RestoreResult, error) {
	dir, err := privateDir()
	if err == nil {
		defer os.RemoveAll(dir)
		err = s.Stored.download(s.Ctx, dir, s.needsState())
	}
	if err != nil {
		return nil, fmt.Errorf("cannot download the backup: %w; nothing was changed", err)
	}
	s.From = dir
	return s.restorePath()
}

func (b *Stored) download(ctx context.Context, dir string, shared bool) error {
	if err := os.WriteFile(filepath.Join(dir, IndexName), b.index, 0o600); err != nil {
		return err
	}
	index, err := readIndex(dir)
	if err != nil {
		return fmt.Errorf("%s: %w", IndexName, err)
	}
	sizes := map[string]int64{}
	for _, f := range index.Files {
		if !plainDumpName.MatchString(f.Name) {
			return fmt.Errorf("%s lists the invalid file name %q", IndexName, f.Name)
		}
		sizes[f.Name] = f.Bytes
	}
	if shared && index.Shared != nil {
		sizes[sharedName] = index.Shared.Bytes
	}
	add, end := b.Step("Downloading")
	defer end()
	for _, size := range sizes {
		add(0, size)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(8)
	for name, size := range sizes {
		group.Go(func() error { return b.downloadFile(ctx, dir, name, size, add) })
	}
	return group.Wait()
}

func (b *Stored) downloadFile(ctx context.Context, dir, name string, recorded int64, add func(done, found int64)) error {
	content, size, err := b.store.Download(ctx, name)
	if err != nil {
		return err
	}
	defer content.Close()
	if err := (&dump{name: name, entry: &File{Bytes: recorded}}).verifySize(size); err != nil {
		return err
	}
	file, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	for size > 0 && err == nil && ctx.Err() == nil {
		var n int64
		n, err = io.CopyN(file, content, min(size, 1<<20))
		size -= n
		add(n, 0)
	}
	if err = errors.Join(err, ctx.Err(), file.Close()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}
