package backup

import (
	"context"
	"math"
	"time"

	"clusternode/internal/admin/topology"
)

const (
	evictionPoll = 200 * time.Millisecond
	// maxStalledPolls ends the wait for a target that has nothing left to evict, or that clients keep at its limit.
	maxStalledPolls = 10
)

// awaitEvictions waits while the bytes above the target's memory limits keep shrinking. A server accepts writes before it
// has made room for them, so an earlier lookup would find keys that are about to be evicted.
func awaitEvictions(ctx context.Context, readExcess func() (int64, error)) error {
	lowest, stalled := int64(math.MaxInt64), 0
	for {
		excess, err := readExcess()
		stalled++
		if excess < lowest {
			lowest = excess
			stalled = 0
		}
		if err != nil || excess == 0 || stalled == maxStalledPolls {
			return err
		}
		select {
		case <-time.After(evictionPoll):
		case <-ctx.Done():
			return errInterrupted
		}
	}
}

// excessMemory includes primaries with the policy noeviction, because they evict by the policies of their tenants.
func excessMemory(w *topology.LossWatch) (bytes int64) {
	for _, p := range w.Primaries {
		if p.Overfull() {
			bytes += p.UsedMemory - p.MaxMemory
		}
	}
	return bytes
}
