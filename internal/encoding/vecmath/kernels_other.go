//go:build !amd64 || purego

package vecmath

import (
	"unsafe"

	"clusternode/internal/sys/prefetch"
)

// DotInt8 is the dot product of two vectors of up to 65,536 components from -127 to 127.
func DotInt8(a, b unsafe.Pointer, size int) int32 { return dotInt8Go(a, b, size) }

// DotFloat32 is the dot product of two vectors.
func DotFloat32(a, b unsafe.Pointer, size int) float32 { return dotFloat32Go(a, b, size) }

// Prefetch asks the processor for size bytes at p.
func Prefetch(p unsafe.Pointer, size int) {
	for at := 0; at < size; at += 64 {
		prefetch.Line(unsafe.Add(p, at))
	}
}

// Kernels returns the fastest kernels that the processor supports.
func (e Element) Kernels() Kernels { return e.portable() }
