package cpus

import (
	"os"
	"runtime"
	"strconv"
)

var available = min(runtime.GOMAXPROCS(0), runtime.NumCPU())

// Available returns the number of CPUs that the process could use when it started. The Go runtime
// rounds a cgroup quota up, to at least 2.
func Available() int { return available }

// spare is the number of scheduler processors for timers, the cluster bus and the garbage collector.
// An event loop keeps its processor while it polls, so they would otherwise wait for a loop.
const spare = 2

// Reserve sets GOMAXPROCS for a process with the given number of event loops and returns the value.
// The GOMAXPROCS environment variable is used if it is high enough; raised reports that it was not.
func Reserve(loops int) (procs int, raised bool) {
	requested, err := strconv.ParseInt(os.Getenv("GOMAXPROCS"), 10, 32)
	if err != nil {
		requested = 0 // the runtime ignores an invalid value too
	}
	procs = max(int(requested), loops+spare)
	runtime.GOMAXPROCS(procs)
	return procs, requested > 0 && procs > int(requested)
}
