package gossip

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc64"
	"io/fs"
	"os"
	"path/filepath"

	"clusternode/cluster"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/encoding/textfile"
	"clusternode/internal/vfs"
)

// maxConf bounds nodes.conf: a line of a node takes some 200 bytes, one with scattered slots 50 KiB at most.
const maxConf = 64 << 20

// store keeps nodes.conf. Two processes on one file would answer for the same node, hence the lock; it is a file of its own,
// because nodes.conf is replaced at each save.
type store struct {
	files vfs.FS
	path  string
	lock  *os.File // of the system's own: it keeps processes apart

	raft []byte // a content of the Raft file that is not written yet; see store_raft.go

	shared sharedFile

	journal journal
	burst   burst

	warnings []string // of load
}

// openStore locks the file and reads it; saved is nil if there is none yet.
func openStore(files vfs.FS, dir, name string) (s *store, saved *cluster.Saved, err error) {
	path := filepath.Join(dir, name)
	if filepath.IsAbs(name) {
		path = name
	}
	s = &store{files: files, path: path, shared: sharedFile{files: files, path: path + ".shared"}}
	if err := s.acquire(); err != nil && !vfs.NoRoom(err) {
		return nil, nil, err
	}
	if saved, err = s.load(); err == nil {
		err = s.shared.load(saved)
	}
	if err != nil {
		s.close()
		return nil, nil, err
	}
	return s, saved, nil
}

// acquire takes the lock unless the store has it. If the disk has no room for the lock file, the node
// starts without it, and every write tries again.
func (s *store) acquire() error {
	if s.lock != nil {
		return nil
	}
	lock, err := os.OpenFile(s.path+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	if vfs.NoRoom(err) {
		if existing, readErr := os.Open(s.path + ".lock"); readErr == nil {
			lock, err = existing, nil
		}
	}
	if err != nil {
		return fmt.Errorf("can't open %s.lock in order to acquire a lock: %w", s.path, err)
	}
	if err := lockFile(lock); err != nil {
		_ = lock.Close() // nothing was written
		return fmt.Errorf("sorry, the cluster configuration file %s is already used by a different Redis Cluster node; "+
			"please make sure that different nodes use different cluster configuration files: %w", s.path, err)
	}
	s.lock = lock
	return nil
}

func (s *store) load() (*cluster.Saved, error) {
	text, err := vfs.ReadFile(s.files, s.path, maxConf)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(text) == 0 {
		return nil, nil // Redis leaves an empty file behind when it is killed in its first moments
	}
	var saved *cluster.Saved
	if err == nil {
		text, err = s.latest(text)
	}
	torn := err == nil && damage.Torn(text)
	if err == nil {
		text, err = textfile.Decode(text)
	}
	if err == nil {
		saved, err = s.parseConf(text)
	}
	if err != nil {
		err = damage.Votes.MarkIf(vfs.Unreadable(err) || torn, err)
		return nil, fmt.Errorf("unrecoverable error: corrupted cluster config file %s: %w", s.path, err)
	}
	return saved, s.loadRaft(saved)
}

// save replaces the file: after a crash at any point it is the old one or the new one, whole.
func (s *store) save(text []byte) error {
	if err := s.prepare(); err != nil {
		return err
	}
	s.journal.close() // even a save that fails may replace the file that the journal follows
	err := vfs.Replace(s.files, filepath.Dir(s.path), s.path+".tmp", s.path, text)
	if err == nil {
		_ = s.files.Remove(s.notePath()) // if there is one, it is out of date
		s.removeJournal()
	}
	return err
}

// note keeps a content that save has not brought to the disk yet, in a file beside. That takes microseconds, as nothing is synced: it is there
// after a kill, if not always after a loss of power.
func (s *store) note(text []byte) error {
	if err := s.prepare(); err != nil {
		return err
	}
	before, err := vfs.ReadFile(s.files, s.path, maxConf)
	if err != nil {
		return err
	}
	return vfs.ReplaceUnsynced(s.files, s.notePath()+".tmp", s.notePath(), append(noteHead(before, text), text...))
}

// noteHead is the first line of a note. A note that is not whole, or does not follow what is in nodes.conf, has another one, and does not count.
func noteHead(before, text []byte) []byte {
	table := crc64.MakeTable(crc64.ECMA)
	return fmt.Appendf(nil, "after %016x: %016x\n", crc64.Checksum(before, table), crc64.Checksum(text, table))
}

// latest is the text of nodes.conf, or of a journal or note that follows it.
func (s *store) latest(text []byte) ([]byte, error) {
	if last, err := s.readJournal(text); last != nil || err != nil {
		return last, err
	}
	return s.noted(text), nil
}

// noted is the text of nodes.conf, or of a note that follows it.
func (s *store) noted(text []byte) []byte {
	note, err := vfs.ReadFile(s.files, s.notePath(), maxConf)
	if err != nil {
		return text
	}
	if end := bytes.IndexByte(note, '\n') + 1; bytes.Equal(note[:end], noteHead(text, note[end:])) {
		return note[end:]
	}
	encode := func(content []byte) []byte { return append(noteHead(text, content), content...) }
	if repaired := s.repairRecord(s.notePath(), note, len(noteHead(nil, nil)), encode); repaired != nil {
		return repaired
	}
	return text
}

func (s *store) notePath() string { return s.path + ".new" }

// close gives up the lock. The lock file stays: removing it would let two others lock different files of its name.
func (s *store) close() {
	s.journal.close()
	_ = s.lock.Close()
}

// keepDamaged copies a file of at most limit bytes to PATH.damaged, before the node replaces it.
func keepDamaged(files vfs.FS, path string, limit int64) error {
	content, err := vfs.ReadFile(files, path, limit)
	if err != nil {
		return err
	}
	return replacePrivate(files, path+".damaged", content)
}

// logWarnings reports what openStore has found.
func (s *store) logWarnings(log logger) {
	for _, warning := range s.warnings {
		log.warnf("%s", warning)
	}
	s.warnOfJournal(log)
}
