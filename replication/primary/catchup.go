package primary

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"clusternode/replication"
)

const (
	// A replica that has loaded its snapshot must reduce its lag in each period of so many times repl-timeout.
	catchUpTimeouts = 5
	// syncFailureLasts is how long a failed full resynchronization is reported, unless the replica catches up.
	syncFailureLasts = 5 * time.Minute
)

var errNotGaining = errors.New("it applies writes more slowly than they arrive")

// catchUp is the state of a full resynchronization, from the start of the snapshot until the replica has acknowledged
// nearly all of the stream. Meanwhile, whenever the replica does not take the stream, a diskBuffer does.
type catchUp struct {
	active atomic.Bool
	buffer atomic.Pointer[diskBuffer] // set while it has the cursor

	// Owned by the replica's writer.
	chunk       []byte
	periodStart int64 // ns since Primary.start; 0 until the replica has loaded the snapshot
	periodLag   int64 // the lag at that time
	losing      bool  // the lag did not shrink in the last period
}

// syncFailure is a full resynchronization that the primary has ended.
type syncFailure struct {
	replica string
	incident
}

// startBuffer lends the cursor to a disk buffer, and reports whether it did. drainBuffer or abandonBuffer takes it back.
func (r *Replica) startBuffer(c *replication.Cursor) bool {
	p := r.p
	if !r.catchUp.active.Load() || !p.disk.enabled() {
		r.catchUp.chunk = nil
		return false
	}
	b := &diskBuffer{budget: p.disk, dir: p.cfg.String("dir"), cursor: c, lost: r.bufferLost}
	b.keep = max(keptInMemory, p.backlogSize.Load()/2) // the backlog is in memory anyway
	r.catchUp.buffer.Store(b)
	go b.spill()
	return true
}

// drainBuffer sends what the disk buffer has, and takes the cursor back. If the socket is full, it sends at least
// once, which waits for room. It reports false when the connection must end.
func (r *Replica) drainBuffer(socketFull bool) bool {
	c := &r.catchUp
	b := c.buffer.Load()
	for ; b != nil && (socketFull || !b.finish()); socketFull = false {
		if c.chunk == nil {
			c.chunk = make([]byte, diskChunk)
		}
		chunk, err := b.next(c.chunk, r.awaitDisk)
		if err != nil && !errors.Is(err, errStreamEnded) {
			r.bufferLost(err)
		}
		if err != nil || !r.write(chunk) || r.rang() && r.peer.Gone() {
			return false
		}
	}
	c.buffer.Store(nil)
	return true
}

func (r *Replica) abandonBuffer() {
	if b := r.catchUp.buffer.Swap(nil); b != nil {
		b.abandon()
	}
}

func (r *Replica) bufferLost(cause error) {
	r.failSync(fmt.Errorf("its disk buffer was discarded: %w", cause))
	r.hangUp()
}

// failSync logs why the replica is disconnected, and records that for the health checks.
func (r *Replica) failSync(cause error) {
	r.p.log.Warning("Full resynchronization of replica %s failed: %v", r.name, cause)
	r.p.syncFailure.Store(&syncFailure{r.name, incident{cause, time.Now().Add(syncFailureLasts)}})
}

// noteCaughtUp ends the full resynchronization if an acknowledged offset is near the end of the stream.
func (r *Replica) noteCaughtUp(acked int64) {
	if !r.catchUp.active.Load() || !r.is(replicaOnline) || r.p.repl.Stream.Offset()-acked > keptInMemory {
		return
	}
	r.catchUp.active.Store(false)
	if f := r.p.syncFailure.Load(); f != nil && f.replica == r.name {
		r.p.syncFailure.CompareAndSwap(f, nil)
	}
}

// limitedLag returns the unsent bytes that count toward the output buffer limit. Those on disk are exempt from the
// default limit, unless the replica has stopped gaining on the stream.
func (r *Replica) limitedLag(defaultLimit bool) int64 {
	c, inMemory := &r.catchUp, r.lag()
	b := c.buffer.Load()
	if b == nil {
		return inMemory
	}
	total := inMemory + b.onDisk.Load()
	if r.is(replicaOnline) && r.acked.Load() > 0 {
		c.observe(r.p.sinceStart(), total, r.p.timeout.Load()*int64(time.Second))
	}
	if defaultLimit && !c.losing {
		return inMemory
	}
	return total
}

// observe updates losing at the end of each period. now and timeout are in ns.
func (c *catchUp) observe(now, lag, timeout int64) {
	if c.periodStart != 0 {
		if (now-c.periodStart)/catchUpTimeouts < timeout {
			return
		}
		c.losing = lag >= c.periodLag
	}
	c.periodStart = now
	c.periodLag = lag
}

// overflowCause explains why a replica has exceeded its output buffer limit.
func (c *catchUp) overflowCause() error {
	if c.losing {
		return errNotGaining
	}
	if err := c.diskProblem(); err != nil {
		return fmt.Errorf("it exceeded client-output-buffer-limit, and the disk could not take the writes: %w", err)
	}
	return errors.New("it exceeded client-output-buffer-limit")
}

func (c *catchUp) diskProblem() error {
	if b := c.buffer.Load(); b != nil {
		return b.problem()
	}
	return nil
}
