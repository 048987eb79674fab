//go:build !linux

package osproc

// StepAside is for Linux, where threads have time slices of their own.
func StepAside() {}

// Yield is for threads that stepped aside.
func Yield() {}
