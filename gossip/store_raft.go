package gossip

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"clusternode/cluster"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/vfs"
)

// A fixed voter has a Raft file beside nodes.conf. nodes.conf names the version of it that goes with it, so no content
// of nodes.conf, in the file, a note or the journal, is written before that version is synced.

func (s *store) raftPath() string { return s.path + ".raft" }

// loadRaft adds the Raft file, or its absence, to what nodes.conf says.
func (s *store) loadRaft(saved *cluster.Saved) error {
	content, err := vfs.ReadFile(s.files, s.raftPath(), maxConf)
	if exists := !errors.Is(err, fs.ErrNotExist); err == nil || !exists {
		err = saved.LoadRaft(content, exists)
	}
	if err != nil {
		return fmt.Errorf("unrecoverable error: cannot use %s: %w", s.raftPath(),
			damage.Votes.MarkIf(vfs.Unreadable(err), err))
	}
	return nil
}

// prepare precedes every write of a content of nodes.conf: it takes the lock, and writes the Raft file if that is due.
func (s *store) prepare() error {
	if err := s.acquire(); err != nil || s.raft == nil {
		return err
	}
	err := vfs.Replace(s.files, filepath.Dir(s.path), s.raftPath()+".tmp", s.raftPath(), s.raft)
	if err == nil {
		s.raft = nil
	}
	return err
}
