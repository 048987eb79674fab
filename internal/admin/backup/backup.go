package backup

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"clusternode/internal/admin/topology"
	"clusternode/internal/vfs"
)

// Options are those of [Write].
type Options struct {
	Dir      string // created if it is missing
	NoShared bool   // leave out the shared state
	// NewView returns a new view in which every slot is served. It shows whether slots have migrated meanwhile.
	NewView  func() (*topology.View, error)
	Progress Progress
}

// backupRun is one call of Write.
type backupRun struct {
	*topology.Access
	Options
}

// Write backs up the cluster of v, in which every slot must be served. After an error it removes its files.
func Write(a *topology.Access, v *topology.View, o Options) (*Index, error) {
	s := &backupRun{a, o}
	if err := makeEmptyFolder(vfs.OS, s.Dir); err != nil {
		return nil, err
	}
	index, err := s.backup(v)
	if err == nil {
		err = writeIndex(vfs.OS, s.Dir, index)
	}
	if err != nil {
		var names []string
		for _, f := range index.Files {
			names = append(names, f.Name)
		}
		if index.Shared != nil {
			names = append(names, index.Shared.Name)
		}
		for _, name := range names {
			if bad := vfs.OS.Remove(filepath.Join(s.Dir, name)); bad != nil && !errors.Is(bad, fs.ErrNotExist) {
				err = errors.Join(err, bad)
			}
		}
		return nil, fmt.Errorf("the backup failed: %w", err)
	}
	return index, nil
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

// backup writes the files of all shards at once, so that they are of nearly the same moment.
func (s *backupRun) backup(v *topology.View) (*Index, error) {
	index := &Index{Version: 1, Time: time.Now().UTC().Truncate(time.Second), Nodes: v.Reports()}
	pinning, err := v.Pinning()
	if err != nil {
		return index, err
	}
	if pinning > 0 {
		index.Version, index.PinnedFrom = indexVersion, int(pinning)
	}
	if err := s.backupShared(v, index); err != nil {
		return index, err
	}
	var shards []*topology.Node
	keys := 0
	for _, n := range v.Primaries() {
		if !n.Slots.Empty() {
			shards = append(shards, n)
			index.Files = append(index.Files, File{Name: dumpName(len(shards), n.Slots.String()), Slots: n.Slots.String(), Primary: n.ID})
			keys += n.Keys
		}
	}
	p := s.Progress.start(keys)
	errs := make([]error, len(shards))
	var all sync.WaitGroup
	for i, n := range shards {
		all.Go(func() { errs[i] = s.backupShard(v, n, &index.Files[i], p) })
	}
	all.Wait()
	p.end()
	if s.Ctx.Err() != nil {
		return index, errors.New("interrupted")
	}
	if err := errors.Join(errs...); err != nil {
		return index, err
	}
	index.Keys = int(p.done.Load())
	return index, s.unmoved(v)
}

// unmoved is an error if a shard has other slots now.
func (s *backupRun) unmoved(v *topology.View) error {
	before := layoutOf(v)
	for _, n := range v.Primaries() { // A new look would not wait for a primary that is busy.
		_ = n.Refresh() // The look reports a lasting error.
	}
	now, err := s.NewView()
	if err != nil {
		return err
	}
	defer now.Close()
	if !slices.Equal(before, layoutOf(now)) {
		return errors.New("slots migrated during the backup: try again when no migration is running")
	}
	return nil
}

// layoutOf are the slots of the shards, whoever is their primary.
func layoutOf(v *topology.View) (out []string) {
	for _, n := range v.Primaries() {
		if !n.Slots.Empty() {
			out = append(out, n.Slots.String())
		}
	}
	slices.Sort(out)
	return out
}
