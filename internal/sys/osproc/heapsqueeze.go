package osproc

import (
	"runtime/debug"
	"sync/atomic"
	"time"

	"clusternode/internal/sys/bufpool"
)

// collections counts the calls of CollectSoon that have not been served.
var collections atomic.Int64

// CollectSoon returns the heap's garbage and the idle buffers to the system, in the background. The collector does not
// see memory outside the heap, so it would keep them while that grows.
func CollectSoon() {
	if collections.Add(1) > 1 {
		return
	}
	go func() {
		for seen := collections.Load(); seen > 0; seen = collections.Add(-seen) {
			bufpool.Release(time.Now().Add(time.Hour))
			bufpool.ReleaseSmall()
			debug.FreeOSMemory()
		}
	}()
}

// AwaitCollection waits briefly for the end of a collection that CollectSoon has started.
func AwaitCollection() {
	for end := time.Now().Add(200 * time.Millisecond); collections.Load() > 0 && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// Squeezer keeps garbage from taking a busy process above a size. The zero value is ready for use by one goroutine at a time.
type Squeezer struct {
	waste     int64 // resident memory that the caller could not account for: the lowest since the last collection
	collected bool  // waste is obsolete
}

// Check starts a collection if the process is larger than ceiling, and probably has at least step bytes of garbage. used
// is the memory that the caller can account for.
func (s *Squeezer) Check(used, ceiling, step int64) {
	if collections.Load() > 0 {
		return
	}
	resident := ResidentBytes()
	waste := max(resident-used, 0)
	if s.collected || waste < s.waste {
		s.waste = min(waste, s.waste+step) // the process may have produced more during the collection
	}
	s.collected = resident > ceiling && waste >= s.waste+step
	if s.collected {
		CollectSoon()
	}
}
