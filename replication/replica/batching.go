package replica

import "time"

// A busy primary sends a few commands at a time. Waking up for each packet and writing it to the AOF costs a replica more
// than applying them. It therefore reads less often while nobody can notice. The bytes wait in its socket meanwhile.

const (
	// batchingDelay is the pause between reads.
	batchingDelay = time.Millisecond
	// Pauses begin after batchingAfter reads that have waited less than busyWait. A longer wait cancels idleWeight of them.
	batchingAfter = 256
	busyWait      = batchingDelay / 2
	idleWeight    = 4
	// There are no pauses for these times after the node has served a client, or was asked for its progress.
	quietAfterClient = 100 * time.Millisecond
	quietAfterWait   = 10 * time.Second
	// batchedEnough is the size of a read after which a pause would save little.
	batchedEnough = applyBuffer / 4
)

// readPauser is a connection from netx.Unpoll.
type readPauser interface{ PauseReading(time.Duration) }

// batching decides when the follower pauses.
type batching struct {
	busyReads int
	notBefore time.Duration
	activity  int64 // the last result of Options.ClientActivity
}

// streamRead describes a read of the stream, after its commands have been applied.
type streamRead struct {
	size     int
	at       time.Duration // when it returned, since the node started
	waited   time.Duration
	awaited  bool  // somebody waits for the replica's progress
	activity int64 // see Options.ClientActivity
}

// pauses reports whether to pause before the next read.
func (b *batching) pauses(r streamRead) bool {
	if r.awaited {
		b.notBefore = r.at + quietAfterWait
	} else if r.activity != b.activity {
		b.notBefore = max(b.notBefore, r.at+quietAfterClient)
	}
	if r.waited >= busyWait {
		b.busyReads = max(b.busyReads-idleWeight, 0)
	} else {
		b.busyReads = min(b.busyReads+1, batchingAfter)
	}
	b.activity = r.activity
	return r.at >= b.notBefore && b.busyReads == batchingAfter && r.size < batchedEnough
}
