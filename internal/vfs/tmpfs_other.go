//go:build !linux

package vfs

// InMemory reports false, because only Linux counts a file system toward the memory limit of a process.
func InMemory(string) bool { return false }
