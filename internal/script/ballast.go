package script

import "sync"

// The keyspace is outside the Go heap, so the heap is small and the garbage of
// scripts would start a collection every few megabytes. The ballast counts as live
// heap, which allows that much more garbage between collections. Unlike a higher
// GOGC, it does not multiply the size of a large heap.
//
// It is never written, so it takes almost no physical memory. It is allocated in
// pieces because Go clears a whole object if any of its pages was used before.
var ballast [16]*[1 << 20]byte

var reserveBallast = sync.OnceFunc(func() {
	for i := range ballast {
		ballast[i] = new([1 << 20]byte)
	}
})
