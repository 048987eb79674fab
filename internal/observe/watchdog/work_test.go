package watchdog

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestWhatCountsAsWork(t *testing.T) {
	const (
		gate    = "clusternode/keyspace.(*gate).try(0x1, 0x2, 0x0)"
		command = "clusternode/server.(*worker).call(0x1)"
		save    = "clusternode/internal/snapshot.(*pacer).wait(0x1)"
		loop    = "clusternode/server.(*loop).run(0x1)"
	)
	for _, tc := range []struct {
		state, frame   string
		commands, want bool
	}{
		{"runnable", command, true, true},
		{"GC assist wait", command, true, true},
		{"sleep, 90 minutes", gate, true, true},
		{"IO wait", gate, true, true},
		{"select", gate, true, true},
		{"sleep, locked to thread", save, false, true},
		{"syscall", save, false, true},
		{"runnable", command, false, false},
		{"select", command, true, false},
		{"sync.Mutex.Lock, 2 minutes", gate, true, false},
		{"sync.Cond.Wait", command, true, false},
		{"chan receive", gate, true, false},
		{"chan receive", save, true, false},
		{"syscall", loop, true, false},
		{"IO wait", "created by " + command, true, false},
	} {
		stacks := fmt.Sprintf("goroutine 1 [running]:\nmain.main()\n\tmain.go:1\n\ngoroutine 7 [%s]:\n%s\n\tfile.go:1\n", tc.state, tc.frame)
		assert.Equal(t, tc.want, anyWork(stacks, tc.commands), "%+v", tc)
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
