//go:build !linux

package osproc

// Burst lets background work share a CPU with an event loop. It does nothing on this system.
type Burst struct{}

func (*Burst) Begin() {}
func (*Burst) Yield() {}
func (*Burst) End()   {}
