package vfs

import "syscall"

// DiskSpace returns the available and the total bytes of a real file system, or zeros if they are unknown.
func DiskSpace(dir string) (free, total int64) {
	var st syscall.Statfs_t
	if syscall.Statfs(dir, &st) != nil {
		return 0, 0
	}
	return int64(st.Bavail) * int64(st.Bsize), int64(st.Blocks) * int64(st.Bsize)
}
