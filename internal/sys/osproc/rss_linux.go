package osproc

import (
	"bytes"
	"os"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"

	"clusternode/internal/sys/cgroup"
)

// SystemMemory is the size of the machine's memory in bytes, or the cgroup's limit if that is lower. It is 0 if unknown.
func SystemMemory() int64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return min(int64(uint64(info.Totalram)*uint64(info.Unit)), cgroup.Memory())
}

// statm is /proc/self/statm once it has been opened, which costs several times more than reading it.
var statm struct {
	sync.Mutex
	fd   int
	open bool
}

// ResidentBytes is the resident memory of the process, 0 if it is unknown.
func ResidentBytes() int64 {
	statm.Lock()
	defer statm.Unlock()
	if !statm.open {
		fd, err := unix.Open("/proc/self/statm", unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			return 0
		}
		statm.fd, statm.open = fd, true
	}
	var buf [64]byte
	n, err := unix.Pread(statm.fd, buf[:], 0)
	if err != nil {
		return 0
	}
	_, rest, _ := bytes.Cut(buf[:n], []byte(" "))
	resident, _, _ := bytes.Cut(rest, []byte(" "))
	pages, err := strconv.ParseInt(string(resident), 10, 64)
	if err != nil {
		return 0
	}
	return pages * int64(os.Getpagesize())
}
