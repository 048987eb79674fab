package snapshot

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// MoveFile moves the RDB file into another directory, if there is one. A node with save rules first saves its keys, as it
// does when it shuts down. The caller holds the gate.
func (s *Service) MoveFile(to string) error {
	s.CancelSave("Canceling the RDB save in progress because the data files are being moved")
	if s.HasSaveRules() && !s.ks.Empty() {
		if err := s.SaveUnderGate(); err != nil {
			return err
		}
	}
	path := s.cfg.Path("dbfilename")
	switch err := s.fs.Rename(path, filepath.Join(to, filepath.Base(path))); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return errors.Join(s.fs.SyncDir(to), s.fs.SyncDir(filepath.Dir(path)))
}
