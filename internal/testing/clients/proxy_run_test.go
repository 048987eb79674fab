//go:build clients

package clients

import (
	"io"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

// proxyRun is a running proxyApp.
type proxyRun struct {
	*appProcess
	app       proxyApp
	urls      []string
	slot      slots.Slot // each round uses it
	requested int64      // rounds after the first
}

func (r *proxyRun) request() {
	_, _ = io.WriteString(r.stdin, "\n") // awaitRequested reports an application that has exited
	r.requested++
}

func (r *proxyRun) awaitRequested(t *testing.T, after string) {
	t.Helper()
	r.awaitCount(t, after, &r.rounds, 1+r.requested)
}

type proxyRuns []*proxyRun

// workDuring requests a round from each idle application at an interval, until change returns.
func (all proxyRuns) workDuring(interval time.Duration, change func()) {
	var requests sync.WaitGroup
	defer requests.Wait()
	done := make(chan struct{})
	defer close(done)
	requests.Go(func() {
		for {
			for _, r := range all {
				if !r.app.pauses && r.rounds.Load() > r.requested {
					r.request()
				}
			}
			select {
			case <-done:
				return
			case <-time.After(interval):
			}
		}
	})
	change()
}

// requireProgress waits for a new round and a new acknowledged write of each application.
func (all proxyRuns) requireProgress(t *testing.T, after string) {
	t.Helper()
	stored := make([]int64, len(all))
	for i, r := range all {
		stored[i] = r.stored.Load()
		r.request()
	}
	for i, r := range all {
		r.awaitRequested(t, after)
		if !r.app.roundsOnly {
			r.awaitCount(t, after, &r.stored, stored[i]+2)
		}
	}
}

// finish makes the applications run their final checks and exit.
func (all proxyRuns) finish(t *testing.T) {
	t.Helper()
	for _, r := range all {
		require.NoError(t, r.stdin.Close(), r.name)
	}
	for _, r := range all {
		poll.Until(t, r.exited.Load, r.name+" to exit")
		require.NoError(t, r.err, r.name)
		t.Logf("%s: %d rounds, %d acknowledged writes", r.name, r.rounds.Load(), r.stored.Load())
	}
}
