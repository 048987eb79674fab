package filemode

import (
	"io/fs"
	"syscall"
)

// File and Dir are the modes for open(2) and mkdir(2).
var File, Dir = under(umask())

func under(umask int) (file, dir fs.FileMode) {
	const othersRead = 0o004
	if umask&othersRead != 0 {
		return 0o640, 0o750
	}
	return 0o600, 0o700
}

// umask can be read only by setting it, which is safe before the program has created a file.
func umask() int {
	mask := syscall.Umask(0o077)
	syscall.Umask(mask)
	return mask
}
