package replication

import (
	"sync/atomic"
	"time"
)

// rawWaiting is set while a goroutine waits without releasing its Go processor. Only one may do so, so that the
// others find a processor.
var rawWaiting atomic.Bool

// restBriefly sleeps for d, at most a millisecond, while the word has the value, and
// reports whether it did.
func restBriefly(word *atomic.Uint32, value uint32, d time.Duration) bool {
	if !haveRawWait || !rawWaiting.CompareAndSwap(false, true) {
		return false
	}
	waitWord(word, value, d)
	rawWaiting.Store(false)
	return true
}
