package vfs

import (
	"errors"
	"syscall"
)

// NoRoom reports whether an error means that the disk is full, over its quota or read-only. Unlike a missing
// permission or a damaged file, that may end without a change to the node.
func NoRoom(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) || errors.Is(err, syscall.EROFS)
}

// Unreadable reports whether the error of a read means that the disk has lost a part of the file.
func Unreadable(err error) bool {
	return errors.Is(err, syscall.EIO) || errors.Is(err, syscall.EBADMSG)
}
