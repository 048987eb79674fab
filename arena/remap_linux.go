//go:build linux && !race

package arena

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// remap changes the length of a mapping without copying it. The mapping may move.
func remap(p unsafe.Pointer, from, to int) (unsafe.Pointer, error) {
	return unix.MremapPtr(p, uintptr(from), nil, uintptr(to), unix.MREMAP_MAYMOVE)
}
