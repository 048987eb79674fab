package arena

import (
	"os"
	"unsafe"
)

// system is the kernel's virtual memory interface. Tests replace it to emulate
// other page sizes.
//
// The kernel rejects an address inside a system page and rounds every length up
// to whole pages. Zones and chunks are multiples of every page size. A mapping
// of a large block need not be, because mapOwn and unmap round alike. Ranges
// inside a chunk must be aligned before they are purged.
type system struct {
	pageSize int
	reserve  func(size int) (unsafe.Pointer, error)
	open     func(p unsafe.Pointer, size int) error
	mapOwn   func(size int) (unsafe.Pointer, error)
	remap    func(p unsafe.Pointer, from, to int) (unsafe.Pointer, error) // may be nil
	unmap    func(p unsafe.Pointer, size int)
	purge    func(p unsafe.Pointer, size int)

	smallPages func(p unsafe.Pointer, size int) // may be nil
}

var hostSystem = system{pageSize: os.Getpagesize(), reserve: reserve, open: open, mapOwn: mapOwn, remap: remap, unmap: unmap, purge: purge, smallPages: smallPages}
