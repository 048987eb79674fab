//go:build !amd64 && !arm64

package prefetch

import "unsafe"

// Line does nothing here.
func Line(unsafe.Pointer) {}

// Lines does nothing here.
func Lines(_, _ unsafe.Pointer) {}

// Offsets does nothing here.
func Offsets(_ unsafe.Pointer, _, _ int) {}
