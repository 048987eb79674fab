package bufpool

import (
	"os"
	"syscall"
	"unsafe"
)

// discard returns the whole pages within b to the system. They read as zeros afterwards.
func discard(b []byte) {
	page := os.Getpagesize()
	skip := int(-uintptr(unsafe.Pointer(unsafe.SliceData(b))) & uintptr(page-1))
	if n := (len(b) - skip) &^ (page - 1); n > 0 {
		_ = syscall.Madvise(b[skip:skip+n], syscall.MADV_DONTNEED) // on failure, the garbage collector frees them
	}
}
