//go:build !linux

package bufpool

// discard leaves the memory to the garbage collector.
func discard([]byte) {}
