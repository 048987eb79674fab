package osproc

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
	files []string
	bytes int64
	read  time.Time
}

// cgroupMemory is the memory limit of the process's cgroup, or a very large number if there is none.
func cgroupMemory() int64 {
	c, root := &cgroupLimit, os.DirFS("/")
	c.Lock()
	defer c.Unlock()
	if c.read.IsZero() {
		c.files = memoryLimitFiles(root)
	}
	if time.Since(c.read) > time.Second {
		c.bytes, c.read = lowestLimit(root, c.files), time.Now()
	}
	return c.bytes
}

// lowestLimit skips missing files and the value "max".
func lowestLimit(root fs.FS, files []string) int64 {
	lowest := int64(math.MaxInt64)
	for _, name := range files {
		if n, err := strconv.ParseInt(readText(root, name), 10, 64); err == nil && n > 0 {
			lowest = min(lowest, n)
		}
	}
	return lowest
}

// memoryLimitFiles lists the files that may limit the process: those of its cgroup and of the visible ancestors.
func memoryLimitFiles(root fs.FS) (files []string) {
	group, v1 := memoryCgroup(root)
	if !path.IsAbs(group) || path.Clean(group) != group { // A path with ".." is outside the cgroup namespace.
		return nil
	}
	wantedType, file := "cgroup2", "memory.max"
	if v1 {
		wantedType, file = "cgroup", "memory.limit_in_bytes"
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
		if !visible || v1 && !listsMemory(system[2]) {
			continue
		}
		for dir := path.Join("/", below); ; dir = path.Dir(dir) {
			files = append(files, path.Join(unescape(mount[4]), dir, file))
			if dir == "/" {
				break
			}
		}
	}
	return files
}

// memoryCgroup returns the process's path in the hierarchy that has the memory controller.
func memoryCgroup(root fs.FS) (group string, v1 bool) {
	for line := range strings.SplitSeq(readText(root, "/proc/self/cgroup"), "\n") {
		switch fields := strings.SplitN(line, ":", 3); {
		case len(fields) < 3:
		case listsMemory(fields[1]):
			return fields[2], true
		case fields[0] == "0":
			group = fields[2]
		}
	}
	return group, false
}

func listsMemory(controllers string) bool {
	return slices.Contains(strings.Split(controllers, ","), "memory")
}

// readText returns "" for a file that cannot be read.
func readText(root fs.FS, name string) string {
	text, _ := fs.ReadFile(root, strings.TrimPrefix(name, "/"))
	return strings.TrimSpace(string(text))
}
