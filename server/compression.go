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

// MayEvict implements compression.Host.
func (v *valueCompression) MayEvict() bool {
	s := v.s
	return v.Evicts() || !s.env.Settings.ImportMode.Load() && s.ks.MostlyEvictable(s.memory.rules.Load().Policy)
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
// No client may outrun it, so its time starts only when the latest writes are compressed, and is at least twice what
// that took: older values must make room for what is left of those writes. If it needs a dictionary that is being
// trained, the client waits for that after its command.
func (w *worker) compressFor(limit int64, spend time.Duration) keyspace.EvictResult {
	c := w.s.ks.Compression()
	if !c.Active() {
		return keyspace.EvictedNone
	}
	var deadline time.Time
	for began := time.Now(); ; {
		result, training := c.Shrink()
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
		case deadline.IsZero():
			if !c.Behind() {
				deadline = time.Now().Add(max(spend, minCompressTime, 2*time.Since(began)))
			}
		case time.Now().After(deadline):
			return keyspace.EvictedLater
		}
	}
}

// compressAway is compressFor for the goroutine of evictAway. It waits for a dictionary, and pauses for locked slots.
func (w *worker) compressAway(limit int64) keyspace.EvictResult {
	began := w.tick()
	result := w.compressFor(limit, minCompressTime)
	if result != keyspace.EvictedLater || w.cx.Backlog == nil && w.tick()-began >= int64(minCompressTime) {
		return result
	}
	w.x.Leave()
	defer w.x.Enter()
	if w.cx.Backlog != nil {
		<-w.cx.Backlog
		w.cx.Backlog = nil
	} else {
		time.Sleep(minCompressTime)
	}
	return result
}

// A script or transaction may exceed maxmemory by one byte in unitMarginShare before it compresses what it writes.
// Values that it rewrites constantly may take as much again.
const unitMarginShare = 16

// compressingUnit is the start of compressInUnit's work in one script or transaction.
type compressingUnit struct {
	now  int64 // Ctx.Now, which is constant in a unit
	over int64 // bytes above maxmemory
}

// compressInUnit follows a command in a script or transaction. No memory is freed during those, so one that changes
// many compressed values would otherwise need their plain size.
func (w *worker) compressInUnit(spec *core.Spec) {
	changesKeys := spec.Is(core.Write|core.MayReplicate) && !spec.Is(core.PubSub) && !runsScript(spec)
	limit := w.s.lim.maxMemory.Load()
	if !changesKeys || limit <= 0 {
		return
	}
	over, start := w.s.memory.gauge.roughlyOver(limit), &w.memory.compressingUnit
	if over <= limit/unitMarginShare {
		return
	}
	if start.now != w.cx.Now {
		start.now, start.over = w.cx.Now, over
	}
	for i := range w.cx.Keys {
		if k := &w.cx.Keys[i]; !k.WholeDB {
			k.Part.CompressWritten(k.Hash, over-start.over < limit/unitMarginShare)
		}
	}
}

// minCompressTime lets commands keep up with their writes at any maxmemory-eviction-tenacity.
const minCompressTime = 500 * time.Microsecond

// replayCompressor keeps an AOF replay within the compressed size of its data, also without a maxmemory.
type replayCompressor struct {
	size int64 // used memory after the last round
}

// minReplayGrowth is how many bytes of values a replay keeps plain in any case, because it may change them again.
const minReplayGrowth = 64 << 20

// keepUp compresses all values whenever memory has grown by a quarter.
func (r *replayCompressor) keepUp(s *Server) {
	if !s.ks.Compression().Active() || s.lim.maxMemory.Load() > 0 { // makeRoom applies that limit
		return
	}
	if r.size == 0 {
		r.size = s.ks.UsedMemory()
	}
	if s.ks.UsedMemory()-r.size > max(r.size/4, minReplayGrowth) {
		s.pool.use(func(*worker) { compressWrites(s.ks) })
		r.size = s.ks.UsedMemory()
	}
}

// compressWrites compresses all values that are not locked. The caller has entered the keyspace.
func compressWrites(ks *keyspace.Keyspace) {
	for {
		if result, _ := ks.Compression().Shrink(); result != keyspace.EvictedOne {
			return
		}
	}
}
