package poll

import "time"

// Limit bounds the wait for anything that must happen, such as a condition, a reply or a channel operation.
// Only a failing test waits this long, so the limit allows for a heavily loaded machine.
const Limit = 2 * time.Minute

const (
	minInterval = time.Millisecond
	maxInterval = 50 * time.Millisecond
)

// A Schedule is an iterator that yields once for each attempt. The first attempt starts immediately. The last one
// starts after the time limit, so a process that was suspended for the whole time still sees the final state.
type Schedule func(yield func() bool)

// Attempts returns the default schedule, which ends after Limit.
func Attempts() Schedule { return Within(Limit) }

// Within returns a schedule whose interval is a tenth of the elapsed time, from 1 to 50 ms.
// Short waits end promptly, and long waits use little CPU time.
func Within(limit time.Duration) Schedule { return schedule(minInterval, maxInterval, limit) }

// Every returns a schedule with a fixed interval, for measurements and for expensive checks.
func Every(interval, limit time.Duration) Schedule { return schedule(interval, interval, limit) }

func schedule(shortest, longest, limit time.Duration) Schedule {
	return func(yield func() bool) {
		start := time.Now()
		for {
			last := time.Since(start) >= limit
			if !yield() || last {
				return
			}
			time.Sleep(min(max(time.Since(start)/10, shortest), longest))
		}
	}
}
