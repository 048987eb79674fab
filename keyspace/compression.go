package keyspace

import (
	"sync/atomic"

	"clusternode/internal/storage/compression"
)

// Values are compressed at three points:
//
//   - Housekeeping compresses idle values, in passes over all keys (compression_pass.go).
//   - At maxmemory, Shrink compresses any value before a key is evicted or a write refused (compression_shrink.go).
//   - A loader compresses each value as it stores it (Part.CompressLoaded).

// Compression controls value-compression for a keyspace. It is off until Attach is called.
type Compression struct {
	ks   *Keyspace
	host compression.Host // constant after Attach

	current atomic.Int32 // a compression.Mode
	used    atomic.Bool  // some database has had a compression.Group
	always  atomic.Bool  // see SetAlways
	noting  atomic.Bool  // writers add their keys to recent; changed under shrinking.mu
	shrunk  atomic.Bool  // Shrink has been called since the last Refresh
	_       [64]byte     // commands read the fields above

	library   compression.Library
	recent    compression.Queue[*database]
	shrinking tour // finds the plain values that were written before noting was set
	pass      pass
	churn     compression.Churn
	decoded   atomic.Int64
	// warmed is the bytes that have stayed plain for reads in a node that is short of room, since the last pass.
	warmed atomic.Int64
	// exhausted is set while memory is crowded, once Shrink or a pass has found little left to gain.
	exhausted atomic.Bool
}

// Compression returns the controls of value-compression.
func (ks *Keyspace) Compression() *Compression { return &ks.compression }

// Attach connects compression with its node. Call it once, before the keyspace is used.
func (c *Compression) Attach(host compression.Host) { c.host = host }

func (c *Compression) mode() compression.Mode { return compression.Mode(c.current.Load()) }

// Active reports whether values are being compressed.
func (c *Compression) Active() bool { return c.mode() == compression.Compress || c.always.Load() }

// MayMakeRoom reports whether compression may still free much memory, so that a node near maxmemory is not full yet.
func (c *Compression) MayMakeRoom() bool {
	return c.mode() == compression.Compress && !c.exhausted.Load()
}

// Refresh asks the host for the mode. Housekeeping does that too, at least once a second.
func (c *Compression) Refresh() {
	if c.host == nil {
		return
	}
	c.shrinking.mu.Lock() // so that an outdated answer is not stored last
	defer c.shrinking.mu.Unlock()
	mode := c.host.Mode()
	if compression.Mode(c.current.Swap(int32(mode))) != mode {
		c.pass.wanted.Store(true)
		c.ks.house.endRest()
	}
	if !c.noting.Load() || c.always.Load() {
		return
	}
	if recentlyShrunk := c.shrunk.Swap(false); mode != compression.Compress || !recentlyShrunk && !c.crowded() {
		c.stopNotingLocked()
	}
}

// SetAlways is for tests. While it is on, Shrink compresses every flat value whatever the mode, its size and the gain.
func (c *Compression) SetAlways(on bool) {
	c.shrinking.mu.Lock()
	defer c.shrinking.mu.Unlock()
	c.always.Store(on)
	c.stopNotingLocked()
}

// Always reports what SetAlways has set.
func (c *Compression) Always() bool { return c.always.Load() }

// CompressionStats describe the compressed values of the served databases.
type CompressionStats struct {
	Keys            int64
	Bytes           int64 // of their entries
	PlainBytes      int64 // what those would take without compression
	Dictionaries    int64
	DictionaryBytes int64
}

// Saved returns how many more bytes the data would take without compression.
func (s CompressionStats) Saved() int64 { return s.PlainBytes - s.Bytes - s.DictionaryBytes }

// Stats takes no slot lock.
func (c *Compression) Stats() CompressionStats {
	var s CompressionStats
	if !c.used.Load() {
		return s
	}
	s.Dictionaries, s.DictionaryBytes = int64(c.library.Len()), c.library.Bytes()
	for _, d := range c.ks.dbs.all() {
		if g := d.compressed.Load(); g != nil {
			s.Keys += g.Totals.Keys.Load()
			s.Bytes += g.Totals.Stored.Load()
			s.PlainBytes += g.Totals.Plain.Load()
		}
	}
	return s
}

// candidate reports whether an attempt to compress an entry of p could gain something.
func (c *Compression) candidate(p *Part, e Entry) bool {
	kind, n := p.compressible(e)
	if n > compression.MaxValue || n < compression.MinValue && !(c.always.Load() && n > 1) {
		return false
	}
	// A compressed value may be older than the first dictionary.
	return !e.Compressed() || e.dictionary() == 0 && p.db.compressionGroup().Revisits(kind)
}

// wants is candidate, but leaves out most values while those of their kind do not shrink.
func (c *Compression) wants(p *Part, hash uint64, e Entry) bool {
	if !c.candidate(p, e) {
		return false
	}
	kind, n := p.compressible(e)
	return c.always.Load() || p.db.compressionGroup().Wants(kind, n, hash)
}

// compressKey tries to compress the value of the key with a hash. Its slot is locked.
func (c *Compression) compressKey(p *Part, hash uint64) (done bool) {
	e, at := p.view(hash).findHash(p.arena, hash)
	return e.Exists() && c.candidate(p, e) && p.compress(e, at, c.always.Load())
}

// trained is called when a database has its first dictionary for a kind of values.
func (c *Compression) trained(d *database) {
	c.pass.wanted.Store(true)
	c.shrinking.mu.Lock()
	defer c.shrinking.mu.Unlock()
	if c.noting.Load() {
		c.shrinking.addLocked(d)
	}
}

// loaded is called when staged data has been installed. Its first values were compressed without a dictionary.
func (c *Compression) loaded() {
	c.pass.wanted.Store(true)
	c.shrinking.mu.Lock()
	defer c.shrinking.mu.Unlock()
	c.stopNotingLocked()
}

// CompressLoaded compresses the entry that a loader has just stored, if compression is on. That invalidates e. It may
// wait for the first dictionary, so that data which fits only with one is never held without it.
func (p *Part) CompressLoaded(hash uint64, e Entry) {
	c := &p.db.ks.compression
	if !c.Active() || !c.wants(p, hash, e) {
		return
	}
	if done := c.library.FirstTraining(loadedWithoutDictionary); done != nil {
		<-done
	}
	c.compressKey(p, hash)
}

// loadedWithoutDictionary is how many bytes of values a loader compresses before it waits for their dictionary.
const loadedWithoutDictionary = 2 << 20
