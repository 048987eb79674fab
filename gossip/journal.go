package gossip

import (
	"bytes"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/vfs"
)

// A reshard changes nodes.conf several times for each slot, and replacing a file costs a creation, a rename and up to
// two syncs. During such a burst each new content is appended to a journal instead, and synced there if nodes.conf
// would have been. When the burst pauses, and about once a second, nodes.conf is written and the journal removed.
// Redis and older releases do not read the journal, so it is not used for occasional changes.
//
// A record is the length of the content, a space, and the content in the format of a note. Each record is a
// complete content, so the last valid one counts, even after an invalid one.

const (
	// A burst begins with the burstChanges-th change of a series without a pause of burstPause.
	burstChanges = 32
	burstPause   = time.Second
	// nodes.conf is not replaced while the burst goes on, but at least once per journalLifetime.
	journalIdle     = 100 * time.Millisecond
	journalLifetime = time.Second
	maxJournal      = 16 << 20
	maxDigits       = 8 // of maxJournal
)

var errJournalClosed = errors.New("the journal takes no more records")

// burst recognizes a reshard: a long series of changes to the owners of slots.
type burst struct {
	changes  int
	last     time.Duration
	replaced time.Duration // when nodes.conf was last replaced
}

func (b *burst) add(now time.Duration) {
	if now-b.last >= burstPause {
		b.changes = 0
	}
	b.changes, b.last = min(b.changes+1, burstChanges), now
}

func (b *burst) active(now time.Duration) bool {
	return b.changes == burstChanges && now-b.last < burstPause
}

// postpones reports whether nodes.conf can wait, because the burst goes on.
func (b *burst) postpones(now time.Duration) bool {
	return b.ongoing(now) && now-b.replaced < journalLifetime
}

// ongoing reports whether the burst has had a change a moment ago.
func (b *burst) ongoing(now time.Duration) bool { return b.active(now) && now-b.last < journalIdle }

// journal is the state of the journal file.
type journal struct {
	exists bool     // it may have the only copy of a synced content
	file   vfs.File // nil if nothing may be appended
	base   []byte   // the nodes.conf that it follows
	size   int
	named  bool // its directory entry is synced

	ignored int // bytes that were in no valid record when it was read
}

func (j *journal) close() {
	if j.file != nil {
		_ = j.file.Close() // what had to reach the disk was synced
		j.file = nil
	}
}

func (s *store) journalPath() string { return s.path + ".journal" }

// appendJournal adds a content to the journal. After an error, only save can store another one.
func (s *store) appendJournal(text []byte, sync bool) (err error) {
	if err := s.prepare(); err != nil {
		return err
	}
	j := &s.journal
	if !j.exists {
		if err := s.createJournal(); err != nil {
			return err
		}
	}
	record := encodeRecord(j.base, text)
	if j.size += len(record); j.file == nil || j.size > maxJournal {
		return errJournalClosed
	}
	if _, err = j.file.Write(record); err == nil && sync {
		err = j.file.Sync()
	}
	if err == nil && sync && !j.named {
		err, j.named = s.files.SyncDir(filepath.Dir(s.path)), true
	}
	if err != nil {
		j.close()
	}
	return err
}

func encodeRecord(base, text []byte) []byte {
	return slices.Concat([]byte(strconv.Itoa(len(text))+" "), noteHead(base, text), text)
}

func (s *store) createJournal() error {
	base, err := vfs.ReadFile(s.files, s.path, maxConf)
	if err != nil {
		return err
	}
	file, err := s.files.Create(s.journalPath())
	if err == nil {
		s.journal = journal{exists: true, file: file, base: base}
	}
	return err
}

// removeJournal follows a save. If the removal fails or is lost, the journal no longer matches nodes.conf.
func (s *store) removeJournal() {
	if s.journal.exists {
		_ = s.files.Remove(s.journalPath())
		s.journal = journal{}
	}
}

// readJournal returns the last content of a journal that follows base, or nil.
func (s *store) readJournal(base []byte) (last []byte, err error) {
	rest, err := vfs.ReadFile(s.files, s.journalPath(), maxJournal)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s.journal.exists = true
	mark, _, _ := bytes.Cut(noteHead(base, nil), []byte(":"))
	mark = append([]byte(" "), mark...)
	head := 1 + len(noteHead(nil, nil)) // what is between a record's length and its content
	valid := 0                          // bytes
	end := 0                            // of the last valid record
	for at := 0; ; at++ {
		skip := bytes.Index(rest[at:], mark)
		if skip < 0 {
			break
		}
		at += skip
		if text, size := journalRecord(rest, at, base); text != nil {
			last, valid = text, valid+size
			end = at + head + len(text)
		}
	}
	// The last record may hold a synced vote, so a flipped bit must not make it pass for a torn write.
	encode := func(text []byte) []byte { return encodeRecord(base, text) }
	for digits := 1; digits <= maxDigits; digits++ {
		if text := s.repairRecord(s.journalPath(), rest[end:], digits+head, encode); text != nil {
			last, valid = text, valid+len(rest)-end
		}
	}
	s.journal.ignored = len(rest) - valid
	return last, nil
}

// journalRecord returns the content and the size of the record whose length ends at journal[at], or nil if it is invalid.
func journalRecord(journal []byte, at int, base []byte) (text []byte, size int) {
	record := journal[at+1:]
	start := bytes.IndexByte(record, '\n') + 1
	for digits := min(at, maxDigits); digits > 0; digits-- { // after damage, it is not known where the length begins
		length, err := strconv.ParseUint(string(journal[at-digits:at]), 10, 31)
		if err != nil || int(length) > len(record)-start {
			continue
		}
		if text = record[start : start+int(length)]; bytes.Equal(record[:start], noteHead(base, text)) {
			return text, digits + 1 + start + len(text)
		}
	}
	return nil, 0
}

// warnOfJournal logs what load has ignored, and keeps a copy of such a journal.
func (s *store) warnOfJournal(log logger) {
	if n := s.journal.ignored; n > 0 {
		log.warnf("Ignoring %d bytes of %s that are damaged, incomplete or outdated. A power loss can cause this. "+
			"This node may have lost its latest slot changes: run 'clusternode cluster check'.", n, s.journalPath())
		if err := keepDamaged(s.files, s.journalPath(), maxJournal); err != nil {
			log.warnf("Could not keep a copy of %s: %v", s.journalPath(), err)
		}
	}
}
