package preempt

import "time"

const (
	// A sample covers trial after a change, and steady otherwise. It costs a file read for each thread.
	trial  = 100 * time.Millisecond
	steady = time.Second
	// busyEvery is the mean time between two runs of a busy process, at most.
	busyEvery = 2 * time.Millisecond
	// sharedWait is the mean wait that shows shared CPUs. An idle CPU starts a thread in a few microseconds.
	sharedWait = 25 * time.Microsecond
	// longWait is the mean wait that shows long time slices. Clients and replicas cause about a third of it.
	longWait = 500 * time.Microsecond
	// maxBackoff is the longest pause between two attempts to batch.
	maxBackoff = 3 * time.Minute
)

// sample is what the threads of the process did in some time.
type sample struct {
	elapsed time.Duration
	runs    int64         // how often one of them got a CPU
	waited  time.Duration // for a CPU, in total
}

func (s sample) busyRuns() int64 { return int64(s.elapsed / busyEvery) }

func (s sample) busy() bool { return s.runs >= s.busyRuns() }

// waitsOver compares the mean wait. A few long waits of an idle process prove nothing.
func (s sample) waitsOver(mean time.Duration) bool {
	return s.waited > time.Duration(max(s.runs, s.busyRuns()))*mean
}

// policy is the state of the decision.
type policy struct {
	batches bool
	backoff time.Duration // the pause after the last failed attempt
}

// next decides by a sample, and returns the time until the next one.
func (p *policy) next(s sample) time.Duration {
	switch {
	case !p.batches && s.busy() && s.waitsOver(sharedWait) && !s.waitsOver(longWait):
		p.batches = true
		return trial
	case !p.batches:
	case s.waitsOver(longWait):
		p.batches, p.backoff = false, min(max(4*p.backoff, trial), maxBackoff)
		return p.backoff
	case s.elapsed >= steady:
		p.batches, p.backoff = s.busy(), 0
	}
	return steady
}
