package preempt

import (
	"os"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"clusternode/internal/sys/osproc"
)

// Adapt adjusts the scheduling policy of all threads for as long as the process runs. An idle process looks at its load
// once per idle period. Adapt returns at once if an operator has chosen a policy.
func Adapt(idle time.Duration) {
	if attr, err := unix.SchedGetAttr(0, 0); err != nil || attr.Policy != unix.SCHED_NORMAL {
		return
	}
	var p policy
	var m meter
	for delay := idle; ; {
		time.Sleep(osproc.Aligned(delay))
		switch batched := p.batches; {
		case !m.wakesOften(delay) && !batched:
			m.threads, delay = nil, idle
		case m.threads == nil:
			m.sample(delay)
			delay = trial
		default:
			delay = p.next(m.sample(delay))
			if p.batches != batched {
				m.setBatching(p.batches)
			}
		}
	}
}

// meter remembers the counters of the last sample.
type meter struct {
	sleeps  int64
	threads map[int]procfs.ProcSchedstat
}

// wakesOften reports whether a sample is worth its cost.
func (m *meter) wakesOften(elapsed time.Duration) bool {
	var usage unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &usage) // fails only for invalid arguments
	sleeps := usage.Nvcsw - m.sleeps
	m.sleeps = usage.Nvcsw
	return sample{elapsed: elapsed, runs: 2 * sleeps}.busy() // an interrupted thread runs again without a sleep
}

// sample is empty if the kernel has no such statistics, so the policy then stays as it is.
func (m *meter) sample(elapsed time.Duration) sample {
	s := sample{elapsed: elapsed}
	threads, _ := procfs.AllThreads(os.Getpid())
	before := m.threads
	m.threads = make(map[int]procfs.ProcSchedstat, len(threads))
	for _, thread := range threads {
		now, err := thread.Schedstat()
		if err != nil { // it has ended
			continue
		}
		m.threads[thread.PID] = now
		if old, known := before[thread.PID]; known {
			s.runs += int64(now.RunTimeslices - old.RunTimeslices)
			s.waited += time.Duration(now.WaitingNanoseconds - old.WaitingNanoseconds)
		}
	}
	return s
}

// setBatching changes the threads of the last sample, and keeps their time slices. New threads inherit the policy.
func (m *meter) setBatching(on bool) {
	from, to := uint32(unix.SCHED_BATCH), uint32(unix.SCHED_NORMAL)
	if on {
		from, to = to, from
	}
	for id := range m.threads {
		if attr, err := unix.SchedGetAttr(id, 0); err == nil && attr.Policy == from {
			attr.Policy = to
			_ = unix.SchedSetAttr(id, attr, 0) // a failure only costs time
		}
	}
}
