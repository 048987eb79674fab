package osproc

import (
	"math"
	"os"
	"strconv"
	"strings"

	"clusternode/internal/sys/cgroup"
)

// AvailableMemory is how many more bytes the machine and the cgroup have room for. The page cache counts as free.
func AvailableMemory() int64 {
	available := min(cgroup.AvailableMemory(), cgroup.Memory()-ResidentBytes())
	text, _ := os.ReadFile("/proc/meminfo") // without it, only the cgroup counts
	_, rest, _ := strings.Cut(string(text), "MemAvailable:")
	number, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	if kib, err := strconv.ParseInt(number, 10, 64); err == nil && kib < math.MaxInt64>>10 {
		available = min(available, kib<<10)
	}
	return available
}
