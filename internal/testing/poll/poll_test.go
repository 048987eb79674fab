package poll

import (
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

type recorder struct{ failure string }

func (*recorder) Helper()                             {}
func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestWaitEndsSoonAfterTheCondition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, delay := range []time.Duration{0, 3 * time.Millisecond, 200 * time.Millisecond, time.Minute} {
			start := time.Now()
			Until(t, func() bool { return time.Since(start) >= delay })
			require.LessOrEqual(t, time.Since(start)-delay, min(delay/10, maxInterval))
		}
	})
}

func TestAttemptFollowsAStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		for range Attempts() {
			attempts++
			time.Sleep(2 * Limit)
		}
		require.Equal(t, 2, attempts)
	})
}

func TestFailureShowsTheLastState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r recorder
		Until(&r, func() bool { return false }, "100% loaded")
		require.Equal(t, "100% loaded: timed out after 2m0s: the condition is false", r.failure)
		calls := 0
		Equal(&r, 0, func() int { calls++; return calls }, "node %d", 7)
		require.Equal(t, fmt.Sprintf("node 7: timed out after 2m0s: got %d, want 0", calls), r.failure)
		Contains(&r, "up", func() string { return "link:down" })
		require.Contains(t, r.failure, "link:down")
		Every(time.Second, time.Second).Passes(&r, func(t *Attempt) { require.Empty(t, "leftover") })
		require.Contains(t, r.failure, "leftover")
		require.ErrorIs(t, Wait(func() error { return io.EOF }), io.EOF)
	})
}

func TestPassesRepeatsOnlyFailedAssertions(t *testing.T) {
	started, finished := 0, 0
	Passes(t, func(t *Attempt) {
		started++
		require.Equal(t, 3, started)
		finished++
	})
	require.Equal(t, 1, finished)
	require.PanicsWithValue(t, "bug", func() { Passes(t, func(*Attempt) { panic("bug") }) })
}
