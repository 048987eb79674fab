//go:build linux

package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// children returns the processes that the main thread has forked, as Redis does for a snapshot.
func children(pid int) ([]int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", pid))
	var pids []int
	for field := range strings.FieldsSeq(string(text)) {
		if child, err := strconv.Atoi(field); err == nil {
			pids = append(pids, child)
		}
	}
	return pids, err
}

// memoryUse is resident memory in bytes, and its anonymous part.
type memoryUse struct {
	Resident  int64 `json:"resident"`
	Anonymous int64 `json:"anonymous"`
}

func (f memoryUse) atLeast(g memoryUse) memoryUse {
	return memoryUse{max(f.Resident, g.Resident), max(f.Anonymous, g.Anonymous)}
}

// above is the growth since g. Pages of the executable that the kernel has reclaimed meanwhile do not count as a saving.
func (f memoryUse) above(g memoryUse) memoryUse {
	anon := f.Anonymous - g.Anonymous
	return memoryUse{max(f.Resident-g.Resident, anon), anon}
}

// familyMemory is the memory of a process and its children. A page that they share counts once.
func familyMemory(pid int) (memoryUse, error) {
	rss, errResident := resident(pid)
	anon, errAnonymous := anonymous(pid)
	pids, err := children(pid)
	var private int64
	for _, child := range pids {
		kb, _ := procNumber(child, "smaps_rollup", "Private_Dirty:") // the child may have ended
		private += kb << 10
	}
	return memoryUse{rss + private, anon + private}, errors.Join(errResident, errAnonymous, err)
}

// watchFamily samples familyMemory until the returned function is called, which returns the largest values.
func watchFamily(pid int) (end func() memoryUse) {
	stop, result := make(chan struct{}), make(chan memoryUse)
	go func() {
		var top memoryUse
		for tick := time.Tick(100 * time.Millisecond); ; {
			if now, err := familyMemory(pid); err == nil {
				top = top.atLeast(now)
			}
			select {
			case <-stop:
				result <- top
				return
			case <-tick:
			}
		}
	}()
	return func() memoryUse {
		close(stop)
		return <-result
	}
}

// familyCPU is the CPU time of a process and of its children, running or ended.
func familyCPU(pid int) (time.Duration, error) {
	const (
		cutime = 13 // the index in /proc/PID/stat after the command name; cstime follows
		tick   = 10 * time.Millisecond
	)
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	user, errUser := strconv.Atoi(fields[cutime])
	system, errSystem := strconv.Atoi(fields[cutime+1])
	total, errOwn := processCPU(pid)
	pids, err := children(pid)
	for _, child := range pids {
		cpu, _ := processCPU(child) // the child may have ended
		total += cpu
	}
	return total + time.Duration(user+system)*tick, errors.Join(errUser, errSystem, errOwn, err)
}
