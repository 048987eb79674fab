package osproc

import (
	"bytes"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// SystemMemory is the size of the machine's memory in bytes, 0 if unknown.
func SystemMemory() int64 {
	var info unix.Sysinfo_t
	if unix.Sysinfo(&info) != nil {
		return 0
	}
	return int64(uint64(info.Totalram) * uint64(info.Unit))
}

// ResidentBytes is the resident memory of the process, 0 if it is unknown.
func ResidentBytes() int64 {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0
	}
	fields := bytes.Fields(text)
	if len(fields) < 2 {
		return 0
	}
	pages, err := strconv.ParseInt(string(fields[1]), 10, 64)
	if err != nil {
		return 0
	}
	return pages * int64(os.Getpagesize())
}
