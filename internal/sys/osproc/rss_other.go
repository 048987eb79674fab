//go:build !linux

package osproc

// ResidentBytes is the resident memory of the process: what the Go runtime and
// the arenas hold, since this system has no cheap way to ask.
func ResidentBytes() int64 {
	_, mapped := GoHeap()
	return mapped
}
