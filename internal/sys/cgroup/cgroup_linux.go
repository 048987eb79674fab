package cgroup

import (
	"io/fs"
	"math"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// cgroupLimit caches the limit for a second. It changes when a container is resized.
var cgroupLimit struct {
	sync.Mutex
	dirs  []string
	bytes int64
	read  time.Time
}

// Memory is the memory limit of the process's cgroup, or a very large number if there is none.
func Memory() int64 {
	c, root := &cgroupLimit, os.DirFS("/")
	c.Lock()
	defer c.Unlock()
	if c.read.IsZero() {
		c.dirs = cgroupDirs(root, "memory")
	}
	if time.Since(c.read) > time.Second {
		c.bytes, c.read = lowestMemoryLimit(root, c.dirs), time.Now()
	}
	return c.bytes
}

// lowestMemoryLimit is the lowest limit of the cgroups in dirs. Above memory.high, the kernel throttles a process until
// it is of no use. With v1, memory.stat also covers the ancestors that a container cannot see.
func lowestMemoryLimit(root fs.FS, dirs []string) int64 {
	lowest := int64(math.MaxInt64)
	for _, dir := range dirs {
		read := func(name string) string { return readText(root, path.Join(dir, name)) }
		limits := []string{read("memory.max"), read("memory.high"), read("memory.limit_in_bytes")}
		if isV1 := limits[2] != ""; isV1 && dir == dirs[0] {
			_, rest, _ := strings.Cut(read("memory.stat"), "hierarchical_memory_limit ")
			inherited, _, _ := strings.Cut(rest, "\n")
			limits = append(limits, inherited)
		}
		for _, text := range limits {
			if n := positive(text); n > 0 {
				lowest = min(lowest, n)
			}
		}
	}
	return lowest
}

// AvailableMemory is how many more bytes fit under the memory limits, or a very large number if there is none. The
// page cache does not count as used, because the kernel reclaims it.
func AvailableMemory() int64 {
	Memory() // finds the directories, which then stay the same
	return availableMemory(os.DirFS("/"), cgroupLimit.dirs)
}

func availableMemory(root fs.FS, dirs []string) int64 {
	lowest := int64(math.MaxInt64)
	for _, dir := range dirs {
		left := lowestMemoryLimit(root, []string{dir})
		stat := "\n" + readText(root, path.Join(dir, "memory.stat"))
		used := []string{"anon", "shmem"}
		if isV1 := strings.Contains(stat, "\ntotal_rss "); isV1 {
			used = []string{"total_rss", "total_shmem"}
		}
		for _, name := range used {
			_, rest, _ := strings.Cut(stat, "\n"+name+" ")
			number, _, _ := strings.Cut(rest, "\n")
			left -= positive(number)
		}
		lowest = min(lowest, left)
	}
	return lowest
}

// CPUQuota is the lowest CPU quota of the process's cgroup and its visible ancestors, in CPUs and rounded up, or a very
// large number if there is none. The Go runtime reads only the process's own cgroup.
func CPUQuota() int {
	root := os.DirFS("/")
	return lowestCPUQuota(root, cgroupDirs(root, "cpu"))
}

func lowestCPUQuota(root fs.FS, dirs []string) int {
	lowest := int64(math.MaxInt32)
	for _, dir := range dirs {
		read := func(name string) string { return readText(root, path.Join(dir, name)) }
		quota, period, isV2 := strings.Cut(read("cpu.max"), " ")
		if !isV2 {
			quota, period = read("cpu.cfs_quota_us"), read("cpu.cfs_period_us")
		}
		if q, p := positive(quota), positive(period); q > 0 && p > 0 {
			lowest = min(lowest, (q-1)/p+1)
		}
	}
	return int(lowest)
}

// positive parses a limit. It returns 0 for "max", -1 and a missing file, which mean that there is none.
func positive(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return max(n, 0)
}

// cgroupDirs lists the directories of the process's cgroup for a controller, and then of the visible ancestors.
func cgroupDirs(root fs.FS, controller string) (dirs []string) {
	group, v1 := ownCgroup(root, controller)
	if !path.IsAbs(group) || path.Clean(group) != group { // A path with ".." is outside the cgroup namespace.
		return nil
	}
	wantedType := "cgroup2"
	if v1 {
		wantedType = "cgroup"
	}
	unescape := strings.NewReplacer(`\040`, " ", `\134`, `\`).Replace
	for line := range strings.Lines(readText(root, "/proc/self/mountinfo")) {
		// ID PARENT DEVICE ROOT MOUNT-POINT ... - TYPE SOURCE OPTIONS
		before, after, _ := strings.Cut(line, " - ")
		mount, system := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(system) < 3 || system[0] != wantedType {
			continue
		}
		// A container without a cgroup namespace mounts only its own subtree.
		below, visible := strings.CutPrefix(group+"/", strings.TrimSuffix(unescape(mount[3]), "/")+"/")
		if !visible || v1 && !lists(system[2], controller) {
			continue
		}
		for dir := path.Join("/", below); ; dir = path.Dir(dir) {
			dirs = append(dirs, path.Join(unescape(mount[4]), dir))
			if dir == "/" {
				break
			}
		}
	}
	return dirs
}

// ownCgroup returns the process's path in the hierarchy that has a controller.
func ownCgroup(root fs.FS, controller string) (group string, v1 bool) {
	for line := range strings.SplitSeq(readText(root, "/proc/self/cgroup"), "\n") {
		switch fields := strings.SplitN(line, ":", 3); {
		case len(fields) < 3:
		case lists(fields[1], controller):
			return fields[2], true
		case fields[0] == "0":
			group = fields[2]
		}
	}
	return group, false
}

func lists(controllers, controller string) bool {
	return slices.Contains(strings.Split(controllers, ","), controller)
}

// readText returns "" for a file that cannot be read.
func readText(root fs.FS, name string) string {
	text, _ := fs.ReadFile(root, strings.TrimPrefix(name, "/"))
	return strings.TrimSpace(string(text))
}
