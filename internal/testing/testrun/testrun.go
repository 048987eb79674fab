package testrun

import (
	"flag"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"testing"

	"clusternode/internal/sys/cpus"
)

// Main runs the tests and exits. Unless -parallel is given, at least parallel tests may run at the same time.
func Main(m interface{ Run() int }, parallel int) {
	flag.Parse()
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	// -parallel is also the number of fuzzing processes, which do not wait.
	if fuzzing := flag.Lookup("test.fuzz").Value.String() != ""; !given && !fuzzing {
		if err := flag.Set("test.parallel", strconv.Itoa(max(parallel, runtime.GOMAXPROCS(0)))); err != nil {
			panic(err)
		}
	}
	// Tests have small heaps and allocate a lot, so with the default setting they collect garbage almost continuously.
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
	os.Exit(m.Run())
}

// WithLoops reserves scheduler processors for servers in the test's process, as the binary does for its own event loops.
// A loop keeps its processor while it polls, so with two processors every round trip waits for the loops of other tests.
type WithLoops struct {
	Tests interface{ Run() int }
	Loops int // of all tests that run at the same time
}

// Run runs the tests and returns the exit status.
func (w WithLoops) Run() int {
	cpus.Reserve(w.Loops)
	return w.Tests.Run()
}

// Count returns the number of repetitions: soak if $SOAK is set, otherwise usual.
func Count(usual, soak int) int {
	if os.Getenv("SOAK") != "" {
		return soak
	}
	return usual
}

// SkipRace skips a test under the race detector, unless $SOAK is set. It is for a long test that uses one goroutine or
// only measures a cost. The test must have no build tag, so that a run without -race includes it.
func SkipRace(t testing.TB) {
	if raceEnabled && os.Getenv("SOAK") == "" {
		t.Skip("gains nothing from the race detector: run without -race, or with SOAK=1")
	}
}

// NoHelper returns t with a Helper method that does nothing, for assertions in hot loops.
// Each testify assertion calls Helper, which walks the stack. A failed assertion still prints all its callers.
func NoHelper(t testing.TB) testing.TB {
	if _, ok := t.(noHelper); ok {
		return t
	}
	return noHelper{t}
}

type noHelper struct{ testing.TB }

func (noHelper) Helper() {}
