package server

import (
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/storage/compression"
	"clusternode/keyspace"
)

// valueCompression connects value-compression with the node. It implements compression.Host.
type valueCompression struct {
	s         *Server
	enabled   config.Var
	shard     compression.Shard
	evictedAt atomic.Int64 // when the node last had to evict, in ns since the start; 0: never
}

// evictionLasts is for how long after an eviction the node counts as a full cache.
const evictionLasts = int64(time.Second)

// bindCompression applies value-compression. It runs before any data is loaded.
func (s *Server) bindCompression(c *config.Config) {
	v := &s.memory.compression
	v.s, v.enabled = s, c.Var("value-compression")
	s.ks.Compression().Attach(v)
	s.apply(func() error { s.ks.Compression().Refresh(); return nil }, "value-compression")
}

// Mode implements compression.Host.
func (v *valueCompression) Mode() compression.Mode {
	s := v.s
	f := compression.Facts{Now: time.Now(), Enabled: v.enabled.Load() != 0, MaxMemory: s.lim.maxMemory.Load()}
	f.Follows = !s.life.isLoaded() || s.Replica()
	if f.Enabled && s.life.isLoaded() {
		f.Replicas = s.repl.primary.CompressingReplicas()
		f.Patience = time.Duration(s.cfg.Int("repl-timeout")) * time.Second
	}
	f.Sizes = func() (used, saved int64) {
		stats := s.ks.Compression().Stats()
		if stats.Keys == 0 {
			return 0, 0
		}
		return s.overBy(0), stats.Saved()
	}
	before := v.shard.Status()
	mode := v.shard.Decide(&f)
	if now := v.shard.Status(); now.Problem() != "" && now.Problem() != before.Problem() {
		s.log.Warning("This node %s.", now.Problem())
	}
	return mode
}

// onThroughout reports whether the node and its replicas have value-compression on.
func (v *valueCompression) onThroughout() bool {
	return v.enabled.Load() != 0 && v.shard.Status().Without == ""
}

// Room implements compression.Host.
func (v *valueCompression) Room() (free, limit int64) {
	if limit = v.s.lim.maxMemory.Load(); limit <= 0 {
		return 0, 0
	}
	return -v.s.memory.gauge.roughlyOver(limit), limit
}

// Evicts implements compression.Host.
func (v *valueCompression) Evicts() bool {
	at := v.evictedAt.Load()
	return at != 0 && v.s.sinceStart()-at < evictionLasts
}

// noteEviction records that compression has not freed enough memory, and that this refuses no write.
func (v *valueCompression) noteEviction(now int64) {
	if v.enabled.Load() != 0 && now-v.evictedAt.Load() > evictionLasts/10 { // few writes keep the cache line shared
		v.evictedAt.Store(now)
	}
}

// UsesLFU implements compression.Host.
func (v *valueCompression) UsesLFU(db int) bool { return core.DatabaseUsesLFU(&v.s.env, db) }

// compressFor is worker.evict for compression. EvictedNone means that keys have to go, or writes have to be refused.
// If it needs a dictionary that is being trained, the client waits for that after its command.
func (w *worker) compressFor(limit int64, spend time.Duration) keyspace.EvictResult {
	var start time.Time
	for {
		result, training := w.s.ks.Compression().Shrink()
		switch {
		case result == keyspace.EvictedNone:
			return result
		case w.s.memory.gauge.roughlyOver(limit) <= 0:
			return keyspace.EvictedOne
		case training != nil:
			w.cx.Backlog = training
			return keyspace.EvictedLater
		case result == keyspace.EvictedLater && w.s.overBy(limit+expiryMargin(limit, true)) > 0:
			return keyspace.EvictedNone // a script may hold those slots for long
		case result == keyspace.EvictedLater:
			return result
		case start.IsZero():
			start = time.Now()
		case time.Since(start) > max(spend, minCompressTime):
			return keyspace.EvictedLater
		}
	}
}

// minCompressTime lets commands keep up with their writes at any maxmemory-eviction-tenacity.
const minCompressTime = 500 * time.Microsecond

// compressWrites compresses all values that have been written, while the AOF is replayed and for DEBUG COMPRESS-VALUES
// ALWAYS. The caller has entered the keyspace.
func compressWrites(ks *keyspace.Keyspace) {
	for {
		if result, _ := ks.Compression().Shrink(); result != keyspace.EvictedOne {
			return
		}
	}
}
