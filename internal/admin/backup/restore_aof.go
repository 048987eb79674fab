package backup

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"clusternode/aof"
	"clusternode/internal/admin/scratch"
	"clusternode/internal/command/errtext"
	"clusternode/internal/vfs"
)

// Loader loads files as a server does. Package replay implements it.
type Loader interface {
	// Convert writes the data of the AOF in dir to the RDB file out in work.
	Convert(ctx context.Context, dir string, m *aof.Manifest, work *scratch.FS) (out string, lost Unconverted, err error)
	// Digest returns a text that is equal for RDB files with the same keys and values.
	Digest(ctx context.Context, files vfs.FS, name string) (string, error)
	// Replay applies a replication stream to a snapshot, and returns RDB files that together have the result.
	Replay(ctx context.Context, job ReplayJob) (files []string, err error)
}

// Unconverted is what a Loader has skipped in an AOF.
type Unconverted struct {
	TornBytes int64    // the size of an incomplete last write
	Indexes   []string // the warnings about search indexes of Redis or Valkey
}

// replay turns the AOF of a source into an RDB file in the directory work.
func (s *restoreRun) replay(src source, work *scratch.FS) (d dump, lost Unconverted, err error) {
	a := src.aofs[0]
	d = dump{temp: work, replayed: true}
	s.Note("Replaying %s ...", a.path)
	for _, f := range a.manifest.Files() {
		if err := s.verifyAOF(a, f); err != nil {
			return d, lost, fmt.Errorf("cannot replay %s: %w", a.path, err)
		}
	}
	if d.name, lost, err = s.Loader.Convert(s.Ctx, filepath.Dir(a.path), a.manifest, work); err != nil {
		return d, lost, fmt.Errorf("cannot replay %s: %w", a.path, err)
	}
	if lost.TornBytes > 0 {
		s.Note("The AOF ends with an incomplete command or transaction, as after a crash. Skipping its last %s.", errtext.Count(int(lost.TornBytes), "byte"))
	}
	for _, other := range src.dumps {
		// An AOF that was turned off stays in the directory, and lacks the later writes.
		if a.endsBefore(other.name) && !s.sameData(d, other) {
			return d, lost, fmt.Errorf("%s was saved after the last write to the AOF, and its data differs. "+
				"Specify that file with --from if the node ran with appendonly no, and otherwise %s", other.name, a.path)
		}
		s.Note("%s is not restored, because the AOF takes precedence.", other.name)
	}
	return d, lost, nil
}

// verifyAOF refuses a damaged file of an AOF, and warns of an edited one.
func (s *restoreRun) verifyAOF(a aofFiles, f aof.File) error {
	file, err := os.Open(filepath.Join(filepath.Dir(a.path), f.Name))
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	switch v, err := a.manifest.Verify(f, file, info.Size()); {
	case err != nil:
		return err
	case v.Mismatch != nil && !v.Edited:
		return fmt.Errorf("%s is damaged %w. Use another copy, or run clusternode check-aof on the manifest", f.Name, v.Mismatch)
	case v.Mismatch != nil:
		s.Note("Warning: %s was edited or is damaged %v.", f.Name, v.Mismatch)
	case v.Edited:
		s.Note("Warning: %s or its manifest was edited, and does not match its checksums.", f.Name)
	}
	return nil
}

// endsBefore reports whether the snapshot in an RDB file began after the last write to the AOF.
func (a aofFiles) endsBefore(file string) bool {
	files := a.manifest.Files()
	last, err := os.Stat(filepath.Join(filepath.Dir(a.path), files[len(files)-1].Name))
	began, _ := strconv.ParseInt(auxFields(vfs.OS, file)["ctime"], 10, 64) // 0 if the file does not say
	return err == nil && last.ModTime().Unix() < began
}

func (s *restoreRun) sameData(a, b dump) bool {
	first, err := s.Loader.Digest(s.Ctx, a.fs(), a.name)
	if err != nil {
		return false
	}
	second, err := s.Loader.Digest(s.Ctx, b.fs(), b.name)
	return err == nil && first == second
}
