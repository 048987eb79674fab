package proxy

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// alarmTick is the resolution of alarms. A session sets one for each request, which would cost too much with a timer.
const alarmTick = 100 * time.Millisecond

// alarms wakes sessions. Its timer runs only while an alarm is set.
type alarms struct {
	ticks atomic.Int64

	mu   sync.Mutex
	list []*alarm
}

type alarm struct {
	due    atomic.Int64 // in ticks
	listed atomic.Bool
	wake   func()
}

// set replaces the time of an alarm. It goes off up to one tick late.
func (t *alarms) set(a *alarm, after time.Duration) {
	if a.due.Store(t.ticks.Load() + int64((after+alarmTick-1)/alarmTick) + 1); a.listed.Load() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	a.listed.Store(true)
	if t.list = append(t.list, a); len(t.list) == 1 {
		time.AfterFunc(alarmTick, t.tick)
	}
}

func (t *alarms) tick() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.ticks.Add(1)
	t.list = slices.DeleteFunc(t.list, func(a *alarm) bool {
		if a.due.Load() > now {
			return false
		}
		a.listed.Store(false)
		a.wake()
		return true
	})
	if len(t.list) > 0 {
		time.AfterFunc(alarmTick, t.tick)
	}
}
