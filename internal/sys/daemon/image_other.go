//go:build !linux

package daemon

// ReleaseImage does nothing on this system.
func ReleaseImage() {}
