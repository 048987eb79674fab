package appendonly

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"clusternode/aof"
	"clusternode/internal/command/errtext"
	"clusternode/internal/commit"
	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/filemode"
	"clusternode/internal/vfs"
)

// proofRecord is the content of <appendfilename>.proof. It has a fixed size within one sector, so that it can be
// overwritten in place:
//
//	magic 8 | identity 8 | offset 8 | length 1 | members, padded to 64 | CRC-32 4
type proofRecord struct {
	identity uint64 // see proofFile.identity
	offset   int64  // the AOF was synced at least up to this replication offset
	members  commit.Proof
}

const (
	proofMagic     = "CNPROOF1"
	proofMembersAt = len(proofMagic) + 8 + 8 + 1
	proofSumAt     = proofMembersAt + commit.MaxProofBytes
	proofBytes     = proofSumAt + 4
)

func (r proofRecord) encode() []byte {
	b := append(make([]byte, 0, proofBytes), proofMagic...)
	b = binary.BigEndian.AppendUint64(b, r.identity)
	b = binary.BigEndian.AppendUint64(b, uint64(r.offset))
	b = append(append(b, byte(len(r.members))), r.members...)
	return withProofSum(b[:proofSumAt])
}

func withProofSum(b []byte) []byte { return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)) }

func parseProofRecord(b []byte) (r proofRecord, ok bool) {
	if len(b) != proofBytes || string(b[:len(proofMagic)]) != proofMagic {
		return r, false
	}
	intact := crc32.ChecksumIEEE(b[:proofSumAt]) == binary.BigEndian.Uint32(b[proofSumAt:])
	numbers, length := b[len(proofMagic):], int(b[proofMembersAt-1])
	offset := binary.BigEndian.Uint64(numbers[8:])
	if !intact || length > commit.MaxProofBytes || offset > math.MaxInt64 {
		return r, false
	}
	members, ok := commit.ParseProof(b[proofMembersAt:][:length])
	return proofRecord{binary.BigEndian.Uint64(numbers), int64(offset), members}, ok
}

// proofFile is the file with a proofRecord. It bypasses vfs.FS, which has neither inodes nor writes in place.
type proofFile struct {
	path, marker string
	boot         string   // the boot ID in a bootProof, which needs no fsync
	exists       bool     // the disk may have it
	f            *os.File // open once this writer has written it
	record       proofRecord
}

func findProofFile(l *aof.Log, name string) proofFile {
	p := proofFile{path: filepath.Join(l.Dir(), name+".proof"), marker: l.MarkerPath()}
	_, err := os.Lstat(p.path)
	p.exists = err == nil
	return p
}

// identity is the same after a reboot, and differs for a copy of the files. No program can set a ctime, so that of
// the AOF's marker, which is never written, reveals a copy even if it overwrites the files or reuses their inodes.
// The inode of the proof reveals a tool like rsync, which replaces only the files that have changed.
func (p *proofFile) identity() (uint64, error) {
	var own, marker unix.Stat_t
	if err := errors.Join(unix.Stat(p.path, &own), unix.Stat(p.marker, &marker)); err != nil {
		return 0, err
	}
	h := fnv.New64a()
	fmt.Fprintln(h, own.Ino, filepath.Base(p.marker), marker.Ino, marker.Ctim.Nano())
	if p.boot != "" {
		fmt.Fprintln(h, p.boot, attachment(&marker))
	}
	return h.Sum64(), nil
}

// verify returns what the file proves about an AOF that was loaded up to end, or the reason why it proves nothing.
func (p *proofFile) verify(end aof.Place, edited bool) (commit.Proof, error) {
	b, err := vfs.ReadFile(vfs.OS, p.path, int64(proofBytes))
	if err != nil {
		return "", err
	}
	record, ok := parseProofRecord(b)
	identity, err := p.identity()
	switch {
	case !ok:
		return "", errtext.Wording("its proof is damaged")
	case edited:
		return "", errtext.Wording("it was edited")
	case err != nil || identity != record.identity:
		return "", errtext.Wording("it is a copy, or the attributes of its files have changed")
	case end.ID == "":
		return "", errtext.Wording("it has no replication offset")
	case end.Offset < record.offset:
		return "", errtext.Phrase("it ends at replication offset %d, but was synced up to %d",
			end.Offset, record.offset)
	}
	return record.members, nil
}

// write syncs a new record. After an error, the disk may have it all the same.
func (p *proofFile) write(members commit.Proof, offset int64) error {
	return activity.FileErr(func() (err error) {
		if p.f == nil {
			if p.f, err = os.OpenFile(p.path, os.O_CREATE|os.O_WRONLY, filemode.File); err != nil {
				return err
			}
		}
		p.exists = true
		identity, err := p.identity()
		if err != nil {
			return err
		}
		p.record = proofRecord{identity, offset, members}
		if _, err := p.f.WriteAt(p.record.encode(), 0); err != nil {
			return err
		}
		if p.boot != "" {
			return nil
		}
		return errors.Join(p.f.Truncate(int64(proofBytes)), p.f.Sync(), vfs.OS.SyncDir(filepath.Dir(p.path)))
	})
}

// raise records a later synced offset. It needs no fsync and may fail, because an earlier offset is true as well.
func (p *proofFile) raise(offset int64) {
	if p.f != nil && offset > p.record.offset {
		p.record.offset = offset
		activity.File(func() { _, _ = p.f.WriteAt(p.record.encode(), 0) })
	}
}

// remove returns nil if no later start can find the file.
func (p *proofFile) remove() error {
	if !p.exists {
		return nil
	}
	p.close()
	if err := vfs.OS.Remove(p.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if p.boot == "" {
		if err := vfs.OS.SyncDir(filepath.Dir(p.path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	p.exists = false
	return nil
}

func (p *proofFile) close() {
	if p.f != nil {
		p.f.Close() // all that had to be synced is
		p.f = nil
	}
}
