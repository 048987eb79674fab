package keyspace

import (
	"sync/atomic"
	"time"

	"clusternode/internal/storage/compression"
	"clusternode/slots"
)

const (
	// idleSeconds is how long a value must have been unused before housekeeping compresses it.
	idleSeconds = 10

	// Shares of the time between two runs of housekeeping, in percent. The share rises as memory fills.
	compressShare    = 20
	compressMaxShare = 50

	// The pause after a pass is a multiple of the time that it has spent without compressing anything. The longer one
	// applies if the pass has left nothing for the next, and the size of the data has not changed since.
	pauseFactor, minPause           = 200, 2 * time.Second
	quietPauseFactor, minQuietPause = 2000, 30 * time.Second
	maxPause                        = 10 * time.Minute

	// Compression is exhausted if a pass through crowded memory saves less than one byte in gainShare of maxmemory.
	gainShare = 32
)

// pass is the state of housekeeping's tours, which compress idle values, or make values plain in mode Expand. Only
// the atomic fields may be used without housekeeper.turn.
type pass struct {
	wanted    atomic.Bool // the next pass should begin at once
	completed atomic.Int64

	tour    tour
	running bool
	urgent  bool      // memory is nearly full, so values that are in use are compressed too
	found   []passKey // by the last step of the tour, and not tried yet
	hadRoom bool      // memory was not crowded at some time during the pass
	saved   int64     // CompressionStats.Saved at its start

	wasted     time.Duration // by the running or last pass
	unfinished bool          // that pass has skipped values that were in use
	ended      time.Time
	size       int64 // of the data at that time
}

// passKey is a key that a pass will compress or expand.
type passKey struct {
	d    *database
	slot slots.Slot
	hash uint64
}

func (p *pass) due(now time.Time, size int64) bool {
	pause := max(p.wasted*quietPauseFactor, minQuietPause)
	if p.unfinished || size != p.size {
		pause = max(p.wasted*pauseFactor, minPause)
	}
	return p.wanted.Swap(false) || now.Sub(p.ended) >= min(pause, maxPause)
}

// run is compression's part of a run of housekeeping.
func (c *Compression) run(x *Executor, period time.Duration) {
	c.Refresh()
	mode, p := c.mode(), &c.pass
	if mode == compression.Off && !c.used.Load() {
		p.running = false
		return
	}
	start, size := time.Now(), c.ks.blockBytes()
	c.library.SetDataSize(size)
	x.Enter()
	defer x.Leave()
	if c.ks.snapshot.Load() == nil {
		c.library.Collect(start)
	}
	if mode == compression.Off {
		p.running = false
		return
	}
	crowded := c.crowded()
	if !crowded {
		c.exhausted.Store(false)
	} else if c.MayMakeRoom() {
		p.unfinished = true // only a pass can tell, so do not take the long pause
	}
	if !p.running && !p.due(start, size) {
		return
	}
	if !p.running {
		p.tour.mu.Lock()
		p.tour.beginLocked(c.ks)
		p.tour.mu.Unlock()
		p.running, p.found, p.wasted, p.unfinished = true, nil, 0, false
		p.hadRoom, p.saved = false, c.Stats().Saved()
	}
	p.hadRoom = p.hadRoom || !crowded
	share := int64(compressShare)
	if free, limit := c.host.Room(); limit > 0 {
		share += (compressMaxShare - compressShare) * min(limit-free, limit) / limit
	}
	p.urgent = crowded && !c.host.Evicts()
	deadline := start.Add(period * time.Duration(share) / 100)
	for now := start; p.running && now.Before(deadline); {
		x.Yield()
		gained, progress := c.passStep(mode, now)
		if !progress {
			return
		}
		before := now
		now = time.Now()
		if !gained {
			p.wasted += now.Sub(before)
		}
	}
}

// passStep changes one value, or looks at a few keys.
func (c *Compression) passStep(mode compression.Mode, now time.Time) (gained, progress bool) {
	p := &c.pass
	if n := len(p.found); n > 0 {
		key := p.found[n-1]
		p.found = p.found[:n-1]
		return c.convert(key, mode), true
	}
	if p.tour.done() {
		c.library.EndSampling()
		p.running, p.found, p.ended, p.size = false, nil, now, c.ks.blockBytes()
		p.completed.Add(1)
		c.warmed.Store(0)
		if c.passFoundLittle() {
			c.exhausted.Store(true)
		}
		return false, true
	}
	var d *database
	var lfu bool
	progress = p.tour.step(c.ks, func(part *Part, e Entry) {
		if d != part.db {
			d, lfu = part.db, c.host.UsesLFU(part.db.index)
		}
		if hash, ok := c.passWants(part, e, mode, now.Unix(), lfu); ok {
			p.found = append(p.found, passKey{d, part.slot, hash})
		}
	})
	return false, progress
}

// passFoundLittle reports whether the pass that has just ended shows that compression cannot relieve crowded memory.
func (c *Compression) passFoundLittle() bool {
	p := &c.pass
	_, limit := c.host.Room()
	awaitsDictionary := c.library.FirstTraining(0) != nil || p.wanted.Load()
	return !p.hadRoom && !awaitsDictionary && c.Stats().Saved()-p.saved < limit/gainShare
}

// passWants reports whether a pass should change an entry, and returns the hash of its key.
func (c *Compression) passWants(p *Part, e Entry, mode compression.Mode, now int64, lfu bool) (uint64, bool) {
	if mode == compression.Expand {
		return hashKey(e.Key()), e.Compressed()
	}
	if !c.candidate(p, e) {
		return 0, false
	}
	if !c.pass.urgent && !e.Compressed() && !e.idle(now, lfu) {
		c.pass.unfinished = true
		return 0, false
	}
	hash := hashKey(e.Key())
	return hash, c.wants(p, hash, e)
}

// idle reports whether a key has been unused for a while. With LFU, the access bits know only the minute.
func (e Entry) idle(now int64, lfu bool) bool {
	if lfu {
		return uint16((now-idleSeconds)/60) != uint16(e.LRU()>>8) && uint16(now/60) != uint16(e.LRU()>>8)
	}
	return LRUIdle(e.LRU(), uint32(now)) >= idleSeconds
}

// convert compresses or expands a key that the tour has found, and reports whether it did.
func (c *Compression) convert(key passKey, mode compression.Mode) (done bool) {
	if !key.d.expiry.served.Load() || !c.ks.TryLock(key.slot) {
		c.pass.unfinished = true
		return false
	}
	defer c.ks.Unlock(key.slot)
	p := key.d.existing(key.slot)
	if p == nil {
		return false
	}
	hold := &c.ks.house.hold
	hold.begin()
	defer hold.end()
	if mode == compression.Compress {
		return c.compressKey(p, key.hash)
	}
	e, at := p.view(key.hash).findHash(p.arena, key.hash)
	if !e.Exists() || !e.Compressed() || !c.hasRoomFor(e) {
		return false
	}
	_, err := p.expand(key.hash, e, at)
	return err == nil
}
