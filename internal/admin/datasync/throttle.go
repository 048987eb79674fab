package datasync

import (
	"sync"
	"time"
)

const (
	// DefaultRate is how many keys sync reads from a shard in a second. That takes 10 to 20% of Redis' thread.
	DefaultRate = 25_000
	// bytesPerKey is how much of a value counts as one more key.
	bytesPerKey = 1 << 10
	// maxSavings is the unused time that a later read may use.
	maxSavings = 50 * time.Millisecond
)

// throttle limits the reads from one shard of the source. Readers pay afterwards, when they know the size. The zero
// value has no limit. It is safe for concurrent use.
type throttle struct {
	rate int // keys per second; constant

	mu     sync.Mutex // guards what follows
	paid   time.Time  // when the reads so far are within the rate
	lifted bool
}

// spend counts reads.
func (t *throttle) spend(keys int, bytes int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.rate == 0 || t.lifted {
		return
	}
	if earliest := time.Now().Add(-maxSavings); t.paid.Before(earliest) {
		t.paid = earliest
	}
	t.paid = t.paid.Add(time.Duration((float64(keys) + float64(bytes)/bytesPerKey) / float64(t.rate) * float64(time.Second)))
}

// delay returns how long to wait before the next read. It is not positive if there is no need to.
func (t *throttle) delay() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.paid.IsZero() {
		return 0
	}
	return time.Until(t.paid)
}

// lift ends or resumes the limit. There is none while writes on the source are stopped.
func (t *throttle) lift(lifted bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lifted, t.paid = lifted, time.Time{}
}

func (t *throttle) isLifted() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.lifted
}

// batch returns how many keys to read at once, so that a low rate does not come in bursts.
func (t *throttle) batch() int {
	if t.rate == 0 || t.isLifted() {
		return scanCount
	}
	return max(1, min(t.rate/10, scanCount))
}
