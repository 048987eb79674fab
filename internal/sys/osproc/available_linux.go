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
	meminfo, _ := os.ReadFile("/proc/meminfo")                 // without it, only the cgroup counts
	arcstats, _ := os.ReadFile("/proc/spl/kstat/zfs/arcstats") // it exists only with ZFS
	return min(available, availableOnMachine(string(meminfo), string(arcstats)))
}

// availableOnMachine adds what the cache of ZFS would give up, which Linux does not count as available.
func availableOnMachine(meminfo, arcstats string) int64 {
	kib, known := statistic(meminfo, "MemAvailable:", 1)
	if !known || kib >= math.MaxInt64>>11 {
		return math.MaxInt64
	}
	size, _ := statistic(arcstats, "size", 2)
	least, _ := statistic(arcstats, "c_min", 2)
	return kib<<10 + min(max(size-least, 0), math.MaxInt64/2)
}

// statistic returns a column of the line that begins with a name.
func statistic(text, name string, column int) (value int64, known bool) {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > column && words[0] == name {
			value, err := strconv.ParseInt(words[column], 10, 64)
			return value, err == nil
		}
	}
	return 0, false
}
