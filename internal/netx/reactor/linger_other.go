//go:build !linux && !darwin

package reactor

// unacknowledged returns 0, because the size of a socket's send queue is unknown on this system.
func unacknowledged(int) int { return 0 }
