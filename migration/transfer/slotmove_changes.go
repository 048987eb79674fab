package transfer

import (
	"bytes"
	"cmp"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/netx"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

// changes are the writes to the migrating slots that the target has not been sent. They are taken out
// of the replication stream as they come, so that writes to other slots need no memory.
type changes struct {
	stream *replication.Stream
	size   atomic.Int64          // bytes in queue
	room   atomic.Int64          // the available memory when the migration began
	err    atomic.Pointer[error] // why no more are collected

	mu sync.Mutex
	// guarded by mu
	cursor *replication.Cursor // nil before the snapshot has begun
	filter slotFilter
	queue  [][]byte
}

// begin starts collecting at the snapshot's place in the stream.
func (c *changes) begin(offset int64, db int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cursor, _ = c.stream.CursorAt(offset) // there is always a place at the end
	c.filter.db = db
}

func (c *changes) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cursor != nil {
		c.cursor.Close()
	}
}

func (c *changes) failure() error {
	if err := c.err.Load(); err != nil {
		return *err
	}
	return nil
}

// collect queues what the stream has now. It fails for good if more than limit bytes are queued, unless that is 0.
func (c *changes) collect(limit int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.cursor != nil && c.failure() == nil {
		if err := c.collectLocked(limit); err != nil {
			c.err.Store(&err)
		}
	}
	return c.failure()
}

func (c *changes) collectLocked(limit int64) error {
	for end := c.stream.Offset(); c.cursor.Offset() < end; {
		b := c.cursor.Peek()
		if b == nil {
			break
		}
		b = b[:min(int64(len(b)), end-c.cursor.Offset())]
		out, err := c.filter.take(b)
		if err != nil {
			return err
		}
		c.cursor.Advance(len(b))
		c.addLocked(out)
		if limit > 0 && c.size.Load() > limit {
			return errMoveSlow
		}
	}
	if c.cursor.Lost() {
		return errMoveRole
	}
	return nil
}

// smallPiece is the length up to which queued changes are joined.
const smallPiece = 16 << 10

func (c *changes) addLocked(b []byte) {
	c.size.Add(int64(len(b)))
	if last := len(c.queue) - 1; last >= 0 && len(c.queue[last])+len(b) <= smallPiece {
		c.queue[last] = append(c.queue[last], b...)
	} else if len(b) > 0 {
		c.queue = append(c.queue, bytes.Clone(b))
	}
}

// pop removes the oldest piece of the queue, which is not empty.
func (c *changes) pop() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.queue[0]
	c.queue[0], c.queue = nil, c.queue[1:]
	c.size.Add(-int64(len(b)))
	return b
}

// Clients that write faster than the target applies their changes are throttled: writes to the slots are
// paused, and admitted for one collectPeriod between two pauses.
const (
	collectPeriod = 2 * time.Millisecond
	minThrottle   = 20 * time.Millisecond
	maxThrottle   = time.Second
	// defaultMaxLag stands in for the limit of queued changes in throttlePause if there is none.
	defaultMaxLag = 256 << 20
	// minThrottleLimit keeps a lack of memory from throttling writes at once.
	minThrottleLimit = 16 << 20
)

// throttlePause is the pause for a number of queued bytes. It begins at half of the limit, and is
// longest from three quarters on.
func throttlePause(queued, limit int64) time.Duration {
	if limit == 0 {
		limit = defaultMaxLag
	}
	over := float64(queued)/float64(limit) - 0.5
	if over <= 0 {
		return 0
	}
	return max(time.Duration(min(4*over, 1)*float64(maxThrottle)), minThrottle)
}

// throttleLimit lowers the limit for throttlePause if little memory is available. The garbage collector lets the queue
// take twice its size, so at the longest pause it takes half of that memory.
func throttleLimit(maxLag, available int64) int64 {
	return min(cmp.Or(maxLag, defaultMaxLag), max(available/3, minThrottleLimit))
}

// longerPause is the next step of the throttle.
func longerPause(pause time.Duration) time.Duration {
	return min(max(2*pause, minThrottle), maxThrottle)
}

// shorterPause is its previous step.
func shorterPause(pause time.Duration) time.Duration {
	if pause/2 < minThrottle {
		return 0
	}
	return pause / 2
}

// A stretch is a part of a round of catchUp. Behind a slow target, a whole round can take minutes.
type stretch struct {
	began  time.Time
	queued int64 // bytes in the queue at its start
	sent   int64
}

// stretchBytes is the least length of a stretch. Socket buffers would distort a shorter one.
const stretchBytes = 4 << 20

// adaptThrottle counts sent bytes. After each stretch, it adjusts the throttle so that the clients add between one and
// three quarters of what the target takes.
func (x *slotSender) adaptThrottle(s *stretch, sent int64) {
	s.sent += sent
	if s.sent < stretchBytes || time.Since(s.began) < slowRound {
		return
	}
	queued, throttle := x.changes.size.Load(), time.Duration(x.flow.throttle.Load())
	switch added := queued - s.queued + s.sent; {
	case added > s.sent/4*3:
		x.flow.throttle.Store(int64(longerPause(throttle)))
	case added < s.sent/4:
		x.flow.throttle.Store(int64(shorterPause(throttle)))
	}
	*s = stretch{began: time.Now(), queued: queued}
}

// pause is how long writes should be paused at a time now.
func (x *slotSender) pause() time.Duration {
	limit := throttleLimit(x.s.host.MaxLag(), x.changes.room.Load())
	return max(throttlePause(x.changes.size.Load(), limit), time.Duration(x.flow.throttle.Load()))
}

// regulate collects changes and throttles writes in the background, until stop is called.
func (x *slotSender) regulate() (stop func()) {
	x.changes.room.Store(osproc.AvailableMemory())
	quit, done := make(chan struct{}), make(chan struct{})
	x.s.tasks.Go(func() {
		defer close(done)
		next := func() bool {
			if !netx.Sleep(quit, collectPeriod) {
				return false
			}
			return x.changes.collect(x.s.host.MaxLag()) == nil // the sender reports the error
		}
		for running := true; running && next(); {
			if x.pause() == 0 {
				continue
			}
			release := x.s.host.HoldWrites(&x.m.slots)
			for began := time.Now(); running && time.Since(began) < x.pause(); {
				running = next()
			}
			release()
		}
	})
	return sync.OnceFunc(func() {
		close(quit)
		<-done
	})
}
