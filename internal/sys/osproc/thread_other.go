//go:build !linux

package osproc

// ThreadTimes is for threads that serve, which only Linux has here.
func ThreadTimes() ThreadTime { return ThreadTime{} }
