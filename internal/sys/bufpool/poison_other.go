//go:build !race

package bufpool

// poison overwrites free slices only in builds with the race detector.
func poison([]byte) {}
