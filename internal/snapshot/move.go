package snapshot

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// MoveFile moves the RDB file into another directory, if there is one. The node first saves its keys if it has save rules,
// or if that file is all that it has on disk. The caller holds the gate.
func (s *Service) MoveFile(to string) error {
	s.CancelSave("Canceling the RDB save in progress because the data files are being moved")
	path := s.cfg.Path("dbfilename")
	_, missing := s.fs.Size(path)
	onlyFile := missing == nil && !s.cfg.Bool("appendonly")
	if (s.HasSaveRules() || onlyFile) && !s.ks.Empty() {
		if err := s.SaveUnderGate(); err != nil {
			return err
		}
	}
	switch err := s.fs.Rename(path, filepath.Join(to, filepath.Base(path))); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return errors.Join(s.fs.SyncDir(to), s.fs.SyncDir(filepath.Dir(path)))
}
