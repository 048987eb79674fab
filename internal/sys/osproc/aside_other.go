//go:build !linux

package osproc

// StepAside is for Linux, where threads have priorities of their own.
func StepAside() {}

// Yield is for threads that stepped aside.
func Yield() {}
