package osproc

import (
	"os"

	"golang.org/x/sys/unix"

	"clusternode/internal/vfs"
)

// RangeSync has the system write a growing file piece by piece, so that the last
// fsync finds little to do and the disk is not flooded.
type RangeSync struct{ UpTo, waited int64 }

// Reach starts the writing of everything up to size and waits for that of the
// piece before.
func (r *RangeSync) Reach(f vfs.File, size int64) error {
	begun, waited := r.UpTo, r.waited
	r.waited, r.UpTo = begun, size
	raw, ok := f.(*os.File)
	if !ok {
		return f.Sync()
	}
	fd := int(raw.Fd())
	err := unix.SyncFileRange(fd, begun, size-begun, unix.SYNC_FILE_RANGE_WRITE)
	if err == nil && begun > waited {
		err = unix.SyncFileRange(fd, waited, begun-waited,
			unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE|unix.SYNC_FILE_RANGE_WAIT_AFTER)
	}
	if err == unix.ENOSYS || err == unix.EINVAL || err == unix.ESPIPE { // not on this file system
		return f.Sync()
	}
	return err
}

// DropCache tells the system that nobody will read the file soon.
func DropCache(f vfs.File) {
	if raw, ok := f.(*os.File); ok {
		_ = unix.Fadvise(int(raw.Fd()), 0, 0, unix.FADV_DONTNEED) // a hint
	}
}
