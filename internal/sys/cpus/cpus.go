package cpus

import (
	"os"
	"runtime"
	"strconv"

	"clusternode/internal/sys/cgroup"
)

var available = min(runtime.GOMAXPROCS(0), runtime.NumCPU(), quota())

// quota is the lowest cgroup quota. As in the Go runtime, it is at least 2, and GOMAXPROCS overrides it.
func quota() int {
	if n := requestedProcs(); n > 0 {
		return n
	}
	return max(cgroup.CPUQuota(), 2)
}

// requestedProcs is the GOMAXPROCS environment variable, or 0.
func requestedProcs() int {
	n, err := strconv.ParseInt(os.Getenv("GOMAXPROCS"), 10, 32)
	if err != nil {
		return 0 // the runtime ignores an invalid value too
	}
	return int(n)
}

// Available returns the number of CPUs that the process could use when it started.
func Available() int { return available }

// spare is the number of scheduler processors for timers, the cluster bus and the garbage collector.
// An event loop keeps its processor while it polls, so they would otherwise wait for a loop.
const spare = 2

// Reserve sets GOMAXPROCS for a process with the given number of event loops and returns the value.
// The GOMAXPROCS environment variable is used if it is high enough; raised reports that it was not.
func Reserve(loops int) (procs int, raised bool) {
	requested := requestedProcs()
	procs = max(requested, loops+spare)
	runtime.GOMAXPROCS(procs)
	return procs, requested > 0 && procs > requested
}
