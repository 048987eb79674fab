package spill

import (
	"errors"
	"hash/crc32"
	"os"
)

// ErrDamaged means that a file has returned other bytes than were written.
var ErrDamaged = errors.New("checksum mismatch in a temporary file")

// Checksum extends sum, which is 0 at first, by b.
func Checksum(sum uint32, b []byte) uint32 { return crc32.Update(sum, crc32.IEEETable, b) }

// Create returns a file without a name on the file system of dir.
func Create(dir string) (*os.File, error) {
	if f, err := createUnnamed(dir); err == nil {
		return f, nil
	}
	f, err := os.CreateTemp(dir, "temp-*.spill")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
