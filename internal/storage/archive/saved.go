package archive

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"clusternode/internal/encoding/filesum"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/vfs"
	"clusternode/replication/replstate"
)

const savedName = "state.json"

// saved is the file that places a restarted node in the archive. Without it, a standalone server begins a new lineage.
type saved struct {
	machine.State
	Stop machine.Stop `json:"stop,omitzero"`
	URLs []string     `json:"urls"` // the digests of those that have been in use; nil before 0.5.0
}

func (a *archiver) save(state machine.State, at machine.Stop) error {
	s := saved{State: state, Stop: at, URLs: a.loaded.URLs}
	if state.InUse && !slices.Contains(s.URLs, a.options.URL) {
		s.URLs = append(slices.Clone(s.URLs), a.options.URL)
	}
	return s.write(a.dir)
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
		text, err = filesum.RepairJSON(text)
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
	return vfs.Replace(vfs.OS, dir, path+".tmp", path, filesum.AddToJSON(text))
}
