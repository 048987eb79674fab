//go:build !linux

package preempt

import "time"

// Adapt does nothing on this system.
func Adapt(time.Duration) {}
