//go:build !linux || race

package arena

import "unsafe"

// remap is nil where the system cannot resize a mapping.
var remap func(p unsafe.Pointer, from, to int) (unsafe.Pointer, error)
