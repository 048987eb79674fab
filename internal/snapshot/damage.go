package snapshot

import (
	"io"

	"clusternode/internal/datasafety/damage"
	"clusternode/internal/encoding/crc64"
	"clusternode/internal/vfs"
)

// MarkIfDamaged marks err, the failure to load an RDB file, if the file does not match its checksum. The error of the
// decoder cannot tell: a damaged byte may look like a newer version or like the type of a missing module.
func MarkIfDamaged(f io.ReaderAt, size int64, err error) error {
	if size < 0 { // not a regular file
		return err
	}
	mismatch, readErr := crc64.RDBMismatch(f, size)
	return damage.Data.MarkIf(mismatch || vfs.Unreadable(readErr), err)
}
