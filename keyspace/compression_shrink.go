package keyspace

import (
	"time"

	"clusternode/internal/storage/compression"
)

// A full cache consists almost only of compressed values, so searching it for plain ones would be slow. From the first
// call of Shrink on, writers therefore note their keys in a queue, and one tour adds the older values to it. Noting
// ends when the node has plenty of room again.

const (
	// A cache that evicts keeps its latest writes and hot values plain: one byte in recentShare of maxmemory, up to
	// maxRecent bytes. Otherwise each write of a hot key would decompress and compress it.
	recentShare = 64
	maxRecent   = 16 << 20
	// maxNoted bounds the queue of a node that stays just below its limit, where nobody takes from it.
	maxNoted = 1 << 18
	// Noting goes on while less than one byte in crowdedShare of maxmemory is free.
	crowdedShare = 8
	// A first dictionary is worth waiting for if its values had one byte in awaitedShare of maxmemory.
	awaitedShare = 16
)

// Noting reports whether writers must call Part.NoteWrite.
func (c *Compression) Noting() bool { return c.noting.Load() }

// NoteWrite tells compression that a key has been written.
func (p *Part) NoteWrite(hash uint64, key []byte) {
	if e := p.Find(hash, key); e.Exists() {
		p.db.ks.compression.note(p, hash, e, false)
	}
}

// note adds an entry to the queue if it may be compressible. read is Candidate.Read.
func (c *Compression) note(p *Part, hash uint64, e Entry, read bool) {
	if !c.wants(p, hash, e) {
		return
	}
	_, size := p.compressible(e)
	c.recent.Push(p.db, compression.Candidate{Hash: hash, Bytes: int32(size), Slot: p.slot, Read: read})
	if c.recent.Len() > maxNoted {
		c.shrinking.mu.Lock()
		defer c.shrinking.mu.Unlock()
		c.stopNotingLocked()
	}
}

// crowded reports whether Shrink may be needed again soon.
func (c *Compression) crowded() bool {
	free, limit := c.host.Room()
	return limit > 0 && free < limit/crowdedShare
}

func (c *Compression) startNoting() {
	c.shrinking.mu.Lock()
	defer c.shrinking.mu.Unlock()
	if !c.noting.Load() {
		c.shrinking.beginLocked(c.ks)
		c.noting.Store(true)
	}
}

func (c *Compression) stopNotingLocked() {
	c.noting.Store(false)
	c.shrinking.abandonLocked()
	c.recent.Clear()
}

// Shrink does a short piece of work to compress values, whether they are idle or not. Call it before Evictor.Evict.
// The caller has entered. Shrink takes only free slot locks, and does not wait.
//
// The result is EvictedOne if Shrink should be called again, and EvictedNone if nothing is left to gain. It is
// EvictedLater if what is left is locked by others, or needs a dictionary; training is then closed when that is ready.
func (c *Compression) Shrink() (result EvictResult, training Backlog) {
	if !c.Active() {
		return EvictedNone, nil
	}
	if !c.shrunk.Load() {
		c.shrunk.Store(true)
	}
	if !c.noting.Load() {
		c.startNoting()
	}
	_, limit := c.host.Room()
	toured, kept := c.shrinking.done(), c.keptPlain()
	waiting := c.recent.Bytes() > kept
	if waiting && c.compressNoted() {
		return EvictedOne, nil
	}
	if !toured {
		progress := c.shrinking.step(c.ks, func(p *Part, e Entry) {
			if c.candidate(p, e) {
				c.note(p, hashKey(e.Key()), e, false)
			}
		})
		if progress {
			return EvictedOne, nil
		}
	}
	if waiting || !toured {
		return EvictedLater, nil
	}
	if kept == 0 {
		c.library.EndSampling()
	}
	if done := c.library.FirstTraining(limit / awaitedShare); done != nil {
		return EvictedLater, done
	}
	if !c.shrinking.done() || !c.noting.Load() { // a training has just ended, or the queue has been cleared
		return EvictedOne, nil
	}
	if !c.exhausted.Load() {
		c.exhausted.Store(true)
	}
	return EvictedNone, nil
}

// keptPlain returns how many bytes of values Shrink leaves in the queue.
func (c *Compression) keptPlain() int64 {
	if !c.shrinking.done() || c.always.Load() || !c.host.Evicts() {
		return 0
	}
	_, limit := c.host.Room()
	return min(limit/recentShare, maxRecent)
}

// Behind reports whether Shrink has written values left to compress. A writer that stops before that is false can
// write faster than its values are compressed.
func (c *Compression) Behind() bool { return c.recent.Bytes() > c.keptPlain() }

// CompressWritten compresses the value of a key at once. It serves a script or transaction above maxmemory, whose slots
// Shrink cannot lock. With spareHot, it leaves a value that is rewritten constantly.
func (p *Part) CompressWritten(hash uint64, spareHot bool) {
	c := &p.db.ks.compression
	if hot := c.churn.Note(hash, time.Now().Unix()); c.Active() && !(hot && spareHot) {
		c.compressKey(p, hash)
	}
}

// compressNoted takes a batch from the queue. It returns false if all its slots were locked.
func (c *Compression) compressNoted() (progress bool) {
	var batch compression.Batch
	d, taken := c.recent.Take(&batch)
	if len(taken) == 0 || !d.expiry.served.Load() {
		return true
	}
	now := time.Now().Unix()
	for _, key := range taken {
		if !c.ks.TryLock(key.Slot) {
			c.recent.Push(d, key)
			continue
		}
		if p := d.existing(key.Slot); p != nil && !c.spares(key, now) {
			c.compressKey(p, key.Hash)
		}
		c.ks.Unlock(key.Slot)
		progress = true
	}
	return progress
}

// spares reports whether a hot value stays plain, because to evict cold keys is better than to compress it after each
// use. A value that is only read need not be plain at all, so such values get only a small share of the memory.
func (c *Compression) spares(key compression.Candidate, now int64) bool {
	if !c.churn.Note(key.Hash, now) || c.always.Load() || !c.host.MayEvict() {
		return false
	}
	if key.Read {
		if !c.mayKeepWarm() {
			return false
		}
		c.warmed.Add(int64(key.Bytes))
	}
	return true
}
