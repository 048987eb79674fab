package osproc

import (
	"sync/atomic"
	"time"
)

// WakeupPeriod is the interval between the wakeups that the periodic timers of a process share. Waking
// an idle Go process costs far more than a timer's work, because it involves several threads.
const WakeupPeriod = 100 * time.Millisecond

// wakeupOrigin is the time of one shared wakeup, or nil if the process has none.
var wakeupOrigin atomic.Pointer[time.Time]

// ShareWakeups announces the start time of a ticker that wakes the process every WakeupPeriod.
func ShareWakeups(start time.Time) { wakeupOrigin.Store(&start) }

// Aligned returns the delay for a periodic timer, so that it fires at the shared wakeup that is nearest
// to one period from now. It returns a period that is not a multiple of WakeupPeriod unchanged, because
// rounding would change the timer's rate.
func Aligned(period time.Duration) time.Duration {
	origin := wakeupOrigin.Load()
	if origin == nil || period%WakeupPeriod != 0 {
		return period
	}
	elapsed := time.Since(*origin)
	return period + elapsed.Round(WakeupPeriod) - elapsed
}
