package netx

import "time"

// Backoff returns the delay after an attempt, counted from 0. It begins with first, and doubles up to limit.
func Backoff(attempt int, first, limit time.Duration) time.Duration {
	if first > limit>>attempt {
		return limit
	}
	return first << attempt
}

// Sleep waits between attempts. It reports false if stop is closed first.
func Sleep(stop <-chan struct{}, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-stop:
		return false
	}
}
