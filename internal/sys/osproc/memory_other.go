//go:build !linux && !darwin

package osproc

// SystemMemory is the size of the machine's memory in bytes: unknown here.
func SystemMemory() int64 { return 0 }
