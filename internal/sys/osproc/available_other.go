//go:build !linux

package osproc

import "math"

// AvailableMemory is the machine's memory that this process does not use, or a very large number if that is unknown.
func AvailableMemory() int64 {
	if total := SystemMemory(); total > 0 {
		return total - ResidentBytes()
	}
	return math.MaxInt64
}
