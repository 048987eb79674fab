//go:build linux

package main

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/internal/testing/poll"
)

// processCPU is the CPU time of the process, all its threads and those that ended included. It reads the process' CPU
// clock: the kernel makes the clock's number from the pid, see clock_getcpuclockid(3).
func processCPU(pid int) (time.Duration, error) {
	const schedClock = 2
	var ts unix.Timespec
	if err := unix.ClockGettime(int32(^pid<<3|schedClock), &ts); err != nil {
		return 0, fmt.Errorf("CPU clock of process %d: %w", pid, err)
	}
	return time.Duration(ts.Nano()), nil
}

// settledCPU returns the total CPU time of the processes once they are idle. The clock of another process is exact to
// the nanosecond only then: while a thread runs, it lags by up to a scheduler tick.
func settledCPU(pids ...int) (time.Duration, error) {
	if err := awaitIdle(pids...); err != nil {
		return 0, err
	}
	var total time.Duration
	for _, pid := range pids {
		cpu, err := processCPU(pid)
		if err != nil {
			return 0, err
		}
		total += cpu
	}
	return total, nil
}

// idleLimit bounds awaitIdle, because I/O threads that spin may never sleep.
const idleLimit = 50 * time.Millisecond

// awaitIdle waits until no thread of the processes is runnable, or for idleLimit.
func awaitIdle(pids ...int) error {
	for range poll.Every(100*time.Microsecond, idleLimit) {
		tids, err := threadIDs(pids...)
		if err != nil || !slices.ContainsFunc(tids, runnable) {
			return err
		}
	}
	return nil
}

func runnable(tid int) bool {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/stat", tid)) // the thread may have ended
	return strings.Contains(string(text), ") R ")
}

func threadIDs(pids ...int) ([]int, error) {
	var tids []int
	for _, pid := range pids {
		entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if tid, err := strconv.Atoi(entry.Name()); err == nil {
				tids = append(tids, tid)
			}
		}
	}
	return tids, nil
}

// resident is VmRSS of the process in bytes.
func resident(pid int) (int64, error) { return statusField(pid, "VmRSS:") }

// anonymous is the resident memory without the pages of the executable and its libraries, in bytes.
func anonymous(pid int) (int64, error) { return statusField(pid, "RssAnon:") }

// statusField reads a field in kB of /proc/PID/status.
func statusField(pid int, name string) (int64, error) {
	kb, err := statusNumber(pid, name)
	return kb << 10, err
}

// statusNumber reads a number of /proc/PID/status, whatever its unit.
func statusNumber(pid int, name string) (int64, error) { return procNumber(pid, "status", name) }

// procNumber reads a named number from a file in /proc/PID.
func procNumber(pid int, file, name string) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			return strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(rest), " kB"), 10, 64)
		}
	}
	return 0, fmt.Errorf("no %s in the %s of process %d", name, file, pid)
}

// peak watches the resident memory of a process and keeps the largest value.
type peak struct {
	stop chan struct{}
	done sync.WaitGroup
	max  int64 // valid after end
}

func watchPeak(pid int) *peak {
	p := &peak{stop: make(chan struct{})}
	p.done.Go(func() {
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		for {
			if rss, err := resident(pid); err == nil {
				p.max = max(p.max, rss)
			}
			select {
			case <-p.stop:
				return
			case <-tick.C:
			}
		}
	})
	return p
}

// end stops watching and returns the largest resident memory seen.
func (p *peak) end() int64 {
	close(p.stop)
	p.done.Wait()
	return p.max
}

// processorName is the CPU's model.
func processorName() string {
	text, _ := os.ReadFile("/proc/cpuinfo")
	for line := range strings.Lines(string(text)) {
		if name, model, _ := strings.Cut(line, ":"); strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(model)
		}
	}
	return "unknown model"
}
