//go:build amd64 || arm64

package prefetch

import "unsafe"

// Line fetches the cache line that p points into. Any address will do.
//
//go:noescape
func Line(p unsafe.Pointer)

// Lines is Line for two addresses in one call.
//
//go:noescape
func Lines(p, q unsafe.Pointer)

// Offsets is Lines for two offsets from p. They may be beyond p's allocation, where Go allows no pointer.
//
//go:noescape
func Offsets(p unsafe.Pointer, a, b int)
