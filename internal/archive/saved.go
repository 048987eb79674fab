package archive

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"clusternode/internal/archive/format"
	"clusternode/internal/vfs"
	"clusternode/replication/replstate"
)

const savedName = "state.json"

// identity is the last branch that a node has written or followed.
type identity struct {
	format.Folder
	Generation int64 `json:"generation"`
	seen       bool  // by this process
}

// saved is the file that places a restarted node in the archive. Without it, a standalone server begins a new lineage.
type saved struct {
	identity
	Stop stop `json:"stop,omitzero"`
}

// stop is where a branch ended at a shutdown. A node that loads exactly this data needs no new base.
type stop struct {
	Target string   `json:"target"` // a digest
	ReplID string   `json:"replication_id"`
	Offset int64    `json:"offset"`
	Base   baseInfo `json:"base"`
}

func randomID() string { return replstate.RandomID()[:format.IDLen] }

func digest(values ...any) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendln(nil, values...)))[:format.IDLen]
}

// directory has the saved state and the spool. Nodes may share dir, but not the file that it is named after.
func (s *Service) directory() string {
	file := s.cfg.String("dbfilename")
	if s.repl.Clustered {
		file = filepath.Base(s.cfg.String("cluster-config-file"))
	}
	return filepath.Join(s.cfg.String("dir"), file+".archive")
}

func readSaved(dir string) (s saved, err error) {
	text, err := vfs.ReadFile(vfs.OS, filepath.Join(dir, savedName), format.MaxManifest)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &s)
	}
	if next := (format.Layout{Branch: format.Branch{Folder: s.Folder, Generation: s.Generation + 1}}); err == nil && !next.Valid() {
		err = errors.New("an ID or a number is invalid")
	}
	if err != nil {
		return saved{}, err
	}
	return s, nil
}

func (s saved) write(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	text, _ := json.Marshal(s) // no field can fail
	path := filepath.Join(dir, savedName)
	return vfs.Replace(vfs.OS, dir, path+".tmp", path, append(text, '\n'))
}
