package watchdog

import (
	"io"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/activity"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// states return a function that keeps a goroutine in a scheduler state, and one that releases it.
var states = map[string]func(t *testing.T) (stay, release func()){
	"computing": func(*testing.T) (stay, release func()) { return repeat(runtime.Gosched) },
	"sleep":     func(*testing.T) (stay, release func()) { return repeat(func() { time.Sleep(time.Millisecond) }) },
	"read": func(t *testing.T) (stay, release func()) {
		r, w, err := os.Pipe()
		require.NoError(t, err)
		return func() { _, _ = io.ReadAll(r); r.Close() }, func() { w.Close() }
	},
	"mutex": func(*testing.T) (stay, release func()) {
		mu := new(sync.Mutex)
		mu.Lock()
		return mu.Lock, mu.Unlock
	},
	"condition": func(*testing.T) (stay, release func()) {
		c := sync.NewCond(new(sync.Mutex))
		c.L.Lock()
		return c.Wait, func() { c.L.Lock(); c.Signal(); c.L.Unlock() }
	},
	"channel": func(*testing.T) (stay, release func()) {
		end := make(chan struct{})
		return func() { <-end }, func() { close(end) }
	},
	"select": func(*testing.T) (stay, release func()) {
		end := make(chan struct{})
		return func() {
			select {
			case <-end:
			case <-time.After(time.Hour):
			}
		}, func() { close(end) }
	},
}

func repeat(step func()) (stay, release func()) {
	var over atomic.Bool
	return func() {
		for !over.Load() {
			step()
		}
	}, func() { over.Store(true) }
}

func nest(depth int, f func()) {
	if depth == 0 {
		f()
		return
	}
	nest(depth-1, f)
}

// The cases are not parallel, because a sample sees the whole process.
func TestWhatCountsAsWork(t *testing.T) {
	testrun.Tier2(t)
	const active = "computing sleep read"
	for name, tc := range map[string]struct {
		mark func(func())
		// The states that count as work, with and without signs of a long command.
		long, short string
	}{
		"unmarked":          {func(f func()) { f() }, "", ""},
		"command":           {activity.Command, active, ""},
		"deep stack":        {func(f func()) { activity.Command(func() { nest(500, f) }) }, active, ""},
		"file":              {activity.File, active, active},
		"file in a command": {func(f func()) { activity.Command(func() { activity.File(f) }) }, active, active},
		"gate":              {activity.Gate, active + " select", "select"},
		"started by a command": {func(f func()) {
			var child sync.WaitGroup
			activity.Command(func() { child.Go(f) })
			child.Wait()
		}, "", ""},
	} {
		for state, prepare := range states {
			t.Run(name+"/"+state, func(t *testing.T) {
				stay, release := prepare(t)
				begun := make(chan struct{})
				var running sync.WaitGroup
				running.Go(func() { tc.mark(func() { close(begun); stay() }) })
				defer running.Wait()
				defer release()
				<-begun
				long, short := sample{script: true}, sample{}
				poll.Until(t, func() bool { // the goroutine has to reach its state
					return long.working() == strings.Contains(tc.long, state) && short.working() == strings.Contains(tc.short, state)
				})
			})
		}
	}
}

func TestWhenAShutdownIsAbandoned(t *testing.T) {
	const timeout = 10 * time.Second
	for name, tc := range map[string]struct {
		saveDue bool
		timeout time.Duration
		working func(d time.Duration) bool
		after   time.Duration // 0: never
	}{
		"slow command":               {true, timeout, func(time.Duration) bool { return true }, 0},
		"work with short waits":      {true, 0, func(d time.Duration) bool { return d%minLimit == 0 }, 0},
		"deadlock":                   {true, timeout, func(time.Duration) bool { return false }, timeout + time.Second},
		"deadlock after an hour":     {true, timeout, func(d time.Duration) bool { return d <= time.Hour }, time.Hour + timeout + time.Second},
		"slow command without saves": {false, timeout, func(time.Duration) bool { return true }, timeout + time.Second},
	} {
		var e ending
		var after time.Duration
		for d := time.Second; d < 2*time.Hour && after == 0; d += time.Second {
			if e.overdue(tc.saveDue, tc.working(d), time.Second, tc.timeout) {
				after = d
			}
		}
		assert.Equal(t, tc.after, after, name)
	}
}
