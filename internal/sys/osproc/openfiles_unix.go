//go:build unix

package osproc

import "golang.org/x/sys/unix"

// OpenFilesLimit is how many descriptors the process may have. The Go runtime
// raises the soft limit to the hard one at the start.
func OpenFilesLimit() (limit uint64, known bool) {
	var lim unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &lim) != nil {
		return 0, false
	}
	return lim.Cur, true
}
