package vfs

import "golang.org/x/sys/unix"

// InMemory reports whether the files of a directory take memory that the kernel cannot reclaim, as on tmpfs.
func InMemory(dir string) bool {
	var st unix.Statfs_t
	return unix.Statfs(dir, &st) == nil && (st.Type == unix.TMPFS_MAGIC || st.Type == unix.RAMFS_MAGIC)
}
