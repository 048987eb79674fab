package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"

	"golang.org/x/sync/errgroup"

	"clusternode/internal/admin/scratch"
	"clusternode/internal/storage/archive/store"
	"clusternode/internal/vfs"
)

// Stored is a backup at a URL.
type Stored struct {
	Step func(name string) (add func(done, found int64), end func()) // as in Archive

	store store.Streaming
	index []byte
	files *scratch.FS // the downloaded copy, during a restore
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

func (s *restoreRun) restoreStored() (_ *RestoreResult, err error) {
	var src source
	if s.Stored.files, err = scratch.New(); err == nil {
		defer s.Stored.files.Close()
		src, err = s.Stored.fetch(s.Ctx, s.needsState())
	}
	if err != nil {
		return nil, fmt.Errorf("cannot download the backup: %w; nothing was changed", err)
	}
	if err := s.fitOptions(src); err != nil {
		return nil, fmt.Errorf("%w; nothing was changed", err)
	}
	return s.restoreFiles(src.dumps, len(src.dumps))
}

// fetch copies the backup to b.files.
func (b *Stored) fetch(ctx context.Context, shared bool) (src source, err error) {
	if err := vfs.ReplaceUnsynced(b.files, IndexName+unfinished, IndexName, b.index); err != nil {
		return src, err
	}
	index, err := readIndex(b.files, ".")
	if err != nil {
		return src, fmt.Errorf("%s: %w", IndexName, err)
	}
	if len(index.Files) == 0 {
		return src, fmt.Errorf("%s lists no files", IndexName)
	}
	for _, f := range index.Files {
		if !plainDumpName.MatchString(f.Name) {
			return src, fmt.Errorf("%s lists the invalid file name %q", IndexName, f.Name)
		}
		src.dumps = append(src.dumps, dump{name: f.Name, temp: b.files})
	}
	if err := index.match(".", src.dumps); err != nil {
		return src, fmt.Errorf("%s: %w", IndexName, err)
	}
	return src, b.download(ctx, index, shared)
}

// fetchShared adds the shared state, if the backup has one, after a fetch without it.
func (b *Stored) fetchShared(ctx context.Context) error {
	index, err := readIndex(b.files, ".")
	if err != nil || index.Shared == nil {
		return err
	}
	return b.downloadFile(ctx, sharedName, index.Shared.Bytes, func(_, _ int64) {})
}

func (b *Stored) download(ctx context.Context, index *Index, shared bool) error {
	sizes := map[string]int64{}
	for _, f := range index.Files {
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
		group.Go(func() error { return b.downloadFile(ctx, name, size, add) })
	}
	return group.Wait()
}

func (b *Stored) downloadFile(ctx context.Context, name string, recorded int64, add func(done, found int64)) error {
	content, size, err := b.store.Download(ctx, name)
	if err != nil {
		return err
	}
	defer content.Close()
	if err := (&dump{name: name, entry: &File{Bytes: recorded}}).verifySize(size); err != nil {
		return err
	}
	file, err := b.files.Create(name)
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
