//go:build !linux

package osproc

import "clusternode/internal/vfs"

// RangeSync brings a growing file to the disk piece by piece.
type RangeSync struct{ UpTo int64 }

func (r *RangeSync) Reach(f vfs.File, size int64) error {
	r.UpTo = size
	return f.Sync()
}

func DropCache(vfs.File) {}
