package cpus

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// Sleeping on the fake clock stands for computing.
func TestPaceSharesCPUs(t *testing.T) {
	for tasks, wantCPUs := range map[int]float64{1: 1, 3: 3, 20: 3} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			p := newPacer(3)
			var milliseconds atomic.Int64
			var running sync.WaitGroup
			for range tasks {
				running.Go(func() {
					for paced := p.pace(ctx); paced.Err() == nil; milliseconds.Add(1) {
						time.Sleep(time.Millisecond)
					}
				})
			}
			running.Wait()
			assert.InDelta(t, wantCPUs, float64(milliseconds.Load())/1000, 0.05, "%d tasks", tasks)
		})
	}
}
