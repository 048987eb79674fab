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
	"clusternode/internal/encoding/filesum"
	"clusternode/internal/vfs"
	"clusternode/replication"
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

// stop is the fork that a node had at its shutdown. It is valid if the node loads the data of ReplID and Offset.
type stop struct {
	Target string   `json:"target"` // a digest
	ReplID string   `json:"replication_id"`
	Offset int64    `json:"offset"`
	Base   baseInfo `json:"base"`
	Parent string   `json:"parent"`
	Tail   []byte   `json:"tail,omitempty"` // up to Offset; not committed, or without writes
}

const maxTail = 512 << 10

// suspend consumes the fork. It returns the zero value if no branch can begin there after a restart.
func (a *archiver) suspend() stop {
	f := a.fork
	defer a.setFork(nil)
	if f == nil {
		return stop{}
	}
	at := stop{Target: digest(a.to), ReplID: a.repl.Identity().ID, Parent: f.parent, Tail: f.tail}
	for b := f.cursor.Peek(); b != nil && len(at.Tail) <= maxTail; b = f.cursor.Peek() {
		at.Tail = append(at.Tail, b...)
		f.cursor.Advance(len(b))
	}
	mayHaveWrites := a.lastWrite.Load() != f.lastWrite || a.repl.Replica.Load() && len(at.Tail) > len(f.tail)
	if mayHaveWrites || len(at.Tail) > maxTail || f.cursor.Lost() {
		return stop{}
	}
	if f.chain != nil && (a.recorder == nil || !a.recorder.held) { // held segments are not saved
		at.Base = f.chain.base
	}
	at.Offset = f.cursor.Offset()
	return at
}

// resume sets the fork of a node that has just loaded its files. A primary has a new replication ID by then.
func (a *archiver) resume(diverged bool) {
	id, at := a.repl.Identity(), a.lastStop
	a.replID = id.ID
	if diverged { // the archive has other data at this offset
		return
	}
	loaded, offset := id.ID2, id.Second-1
	if loaded == replication.NoID {
		loaded, offset = id.ID, a.repl.Stream.Offset()
	}
	if at.Target == digest(a.to) && at.ReplID == loaded && at.Offset == offset {
		if a.forkAt(offset, at.Parent, &chain{base: at.Base}); a.fork != nil {
			a.fork.tail = at.Tail
		}
	} else if loaded == id.ID2 {
		a.forkAt(offset, loaded, nil)
	}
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
