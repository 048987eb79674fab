package server

import (
	"cmp"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/core"
	"clusternode/internal/observe/latency"
	"clusternode/keyspace"
	"clusternode/slots"
)

// maxmemory. Before a command runs, and before it locks anything, its worker makes room: it removes expired data
// (evict_expired.go), compresses values (compression.go) and then evicts keys until memory is within the limit. If that
// takes too long, a goroutine continues and the command runs. If nothing is left to evict, commands that may grow
// memory are refused. The states are those of Redis' performEvictions.

// memoryLimit is the state of maxmemory.
type memoryLimit struct {
	gauge  memoryGauge
	rules  atomic.Pointer[keyspace.EvictRules]
	ignore config.Var   // replica-ignore-maxmemory
	spend  atomic.Int64 // how long a command may evict for, ns

	// exceeded is since when memory is used up, ns since the start; 0: it is not.
	exceeded atomic.Int64
	total    atomic.Int64 // ns, of the times before
	working  atomic.Bool  // the goroutine runs
	// workingFor has the tenants for which a goroutine evicts. Each has its own, because it may wait for a script.
	workingFor sync.Map

	compression valueCompression

	_ [64]byte // commands read the fields above, so keep the next struct out of their cache line
}

// While there is plenty of room the sum is looked at now and then only.
const (
	plentyOfRoom = 16 << 20 // bytes
	roomLasts    = int64(100 * time.Microsecond)
)

// bindEviction connects eviction with its directives.
func (s *Server) bindEviction(c *config.Config) {
	m := &s.memory
	m.gauge = memoryGauge{ks: s.ks, severalLoops: c.EventLoops() > 1, outside: func() int64 {
		clients, _ := s.clientMemoryParts()
		return clients + s.bookkeepingMemory() + s.repl.primary.BacklogBytes()
	}}
	m.ignore = c.Var("replica-ignore-maxmemory")
	s.apply(func() error {
		m.rules.Store(&keyspace.EvictRules{
			Policy: keyspace.PolicyOf(c.String("maxmemory-policy")), Samples: int(c.Int("maxmemory-samples")),
			LFUDecay: int(c.Int("lfu-decay-time")), Lazy: c.Bool("lazyfree-lazy-eviction"),
		})
		return nil
	}, "maxmemory-policy", "maxmemory-samples", "lfu-decay-time", "lazyfree-lazy-eviction")
	s.apply(func() error {
		m.spend.Store(int64(evictionTime(int(c.Int("maxmemory-eviction-tenacity")))))
		return nil
	}, "maxmemory-eviction-tenacity")
	s.apply(func() error {
		limit := c.Int("maxmemory")
		if limit == 0 {
			return nil
		}
		s.ks.KeepSum()
		if s.life.started.Load() {
			if used := s.usedMemory(); used > limit {
				s.log.Warning("WARNING: the new maxmemory value set via CONFIG SET (%d) is smaller than the current memory usage (%d). This will result in key eviction and/or the inability to accept new write commands depending on the maxmemory-policy.", limit, used)
			}
			s.evictOn(0)
		}
		return nil
	}, "maxmemory")
}

// evictionTime is how long a command may evict for. Source: evictionTimeLimitUs
// of Redis 7.2: linear up to a tenacity of 10, then 15 % more for each.
func evictionTime(tenacity int) time.Duration {
	switch {
	case tenacity <= 10:
		return time.Duration(50*tenacity) * time.Microsecond
	case tenacity < 100:
		return time.Duration(500 * math.Pow(1.15, float64(tenacity-10)) * float64(time.Microsecond))
	}
	return math.MaxInt64
}

// usedMemory is INFO's used_memory: data, tables, metadata and client buffers.
func (s *Server) usedMemory() int64 { return s.ks.UsedMemory() + s.clientMemory() + s.notesMemory() }

// notesMemory is the bytes of what the node remembers beside data and clients:
// who has a copy of which key, scripts, and the usage of slots.
func (s *Server) notesMemory() int64 { return s.bookkeepingMemory() + s.repl.bufferBytes() }

// bufferBytes is the memory of the replication stream, including the part that a replica has yet to apply.
func (r *replicationState) bufferBytes() int64 { return r.primary.BufferBytes() + r.link.BufferBytes() }

// bookkeepingMemory is notesMemory without the replication buffers.
func (s *Server) bookkeepingMemory() int64 {
	return s.tracking.TableBytes(0) + s.scriptMemory() + s.env.SlotUsageBytes()
}

// uncountedMemory is what of usedMemory does not count for maxmemory: values
// that are deleted already and will be freed in a moment, and the buffers of replicas and tenants.
func (s *Server) uncountedMemory() int64 {
	_, ofTenants := s.clientMemoryParts()
	return ofTenants + s.ks.PendingFree() + s.repl.bufferBytes() - s.repl.primary.BacklogBytes()
}

// overBy is how many bytes are used beyond the limit; negative is room.
func (s *Server) overBy(limit int64) int64 { return s.memory.gauge.over(limit, false) }

// makeRoomFor applies the memory limits of a client before its command, or before the steps of its batch.
func (w *worker) makeRoomFor(c *conn, steps []step) {
	if w.s.ks.Compression().Always() {
		compressWrites(w.s.ks)
	}
	if account := c.memoryAccount(); account != 0 {
		w.makeTenantRoom(&c.scope, account, growth(steps))
	} else if w.s.lim.maxMemory.Load() > 0 {
		w.makeRoom(growth(steps))
	} else {
		w.memory.oom, w.memory.tenantLimit = false, 0
	}
}

// makeRoom evicts until need bytes more are within maxmemory. The worker holds
// no slot. w.oom tells whether the limit is exceeded all the same.
func (w *worker) makeRoom(need int64) {
	w.memory.oom, w.memory.tenantLimit = false, 0
	limit := w.s.lim.maxMemory.Load()
	if w.memory.hasRoom(limit, w.last) {
		return
	}
	over := w.s.memory.gauge.roughlyOver(limit)
	if over+need > 0 {
		w.evictFor(limit, need)
		return
	}
	w.memory.roomLimit, w.memory.roomUntil = limit, 0
	if over+need < -plentyOfRoom {
		w.memory.roomUntil = w.last + roomLasts
	}
	w.s.memory.met(w.last)
}

// makeTenantRoom is makeRoom for a command in a tenant's database. The tenant's own limit comes first, so that it pays
// for its writes with its own keys.
func (w *worker) makeTenantRoom(client *scope, t slots.Tenant, need int64) {
	s, full := w.s, false
	limit := tenantLimit(&s.env, t)
	need = min(need, cmp.Or(limit/16, need)) // the rest of a large batch runs one by one
	if limit > 0 && s.ks.TenantExceeds(t, limit-need) {
		if s.Replica() || !s.mayEvict(w.unixMillis()) {
			w.makeRoom(need)
			return
		}
		result := keyspace.EvictedNone
		if !s.env.Settings.ImportMode.Load() {
			result = w.freeForTenant(t, limit-need, time.Duration(s.memory.spend.Load()), w.inGate)
		}
		if result == keyspace.EvictedLater {
			s.evictOn(t)
		}
		allowed := limit
		if client.space() != t { // a full tenant is above its limit, and must still be restorable
			allowed += limit / 4
		}
		full = result == keyspace.EvictedNone && s.ks.TenantExceeds(t, allowed)
	}
	w.makeRoom(need)
	spared := w.memory.oom && w.victims().sparesTenants()
	w.memory.oom = full || w.memory.oom && !spared
	w.memory.tenant, w.memory.tenantLimit = t, limit
}

// evictFor is the part of makeRoom for when there is none.
func (w *worker) evictFor(limit, need int64) {
	m := &w.s.memory
	if !w.s.mayEvict(w.unixMillis()) {
		if w.compressFor(limit-need, time.Duration(m.spend.Load())) != keyspace.EvictedNone {
			return
		}
		m.compression.noteEviction(w.last)
		if w.s.leavesEviction() { // batches need not look before every step
			w.memory.roomLimit, w.memory.roomUntil = limit, w.last+roomLasts
		}
		return
	}
	start, spend := w.tick(), time.Duration(m.spend.Load())
	result := w.victims().freeExpired(0, limit-need, w.unixMillis(), spend, w.inGate)
	if result == keyspace.EvictedNone {
		result = w.compressFor(limit-need, spend)
	}
	if result == keyspace.EvictedNone && w.s.slotMoves.AbortImportsForMemory() {
		w.memory.oom = m.rules.Load().Policy == keyspace.NoEviction && w.s.overBy(limit) > 0
		return
	}
	if w.s.env.Settings.ImportMode.Load() {
		if w.memory.oom = result == keyspace.EvictedNone && w.s.overBy(limit) > 0; w.memory.oom {
			m.exceed(w.tick())
		}
		return
	}
	if result == keyspace.EvictedNone {
		result = w.evict(0, limit-need, spend, w.inGate)
	}
	w.s.obs.latency.Event(latency.EventEvictionCycle, w.tick()-start)
	switch result {
	case keyspace.EvictedOne:
		m.met(w.last)
	case keyspace.EvictedLater:
		m.exceed(w.tick())
		w.s.evictOn(0)
	case keyspace.EvictedNone:
		if w.memory.oom = w.s.overBy(limit) > 0; w.memory.oom {
			m.exceed(w.tick())
		}
	}
}

// mayEvict reports whether maxmemory holds for this node now: a replica leaves
// it to its primary, paused clients shall find what was there, and what is loaded from
// a file may yet be deleted by it. Restart recovery must not change the data, and neither must a
// primary that cannot commit.
func (s *Server) mayEvict(now int64) bool {
	if until := s.pause.Until.Load(); until > now {
		return false
	}
	return !s.leavesEviction() && denial(s.denials.Load())&(denyLoading|denyInSync) == 0 && !s.recovering()
}

// leavesEviction reports whether the node is a replica with
// replica-ignore-maxmemory.
func (s *Server) leavesEviction() bool {
	return s.memory.ignore.Load() != 0 && s.Replica() || denial(s.denials.Load())&denyMemberWrites != 0
}

// evict evicts until the memory of tenant t, or of the node if t is 0, is within the limit (EvictedOne), no key
// is left to be evicted (EvictedNone), or not now: the time is over or the
// victims' slots are locked (EvictedLater). locked says that the worker holds all those slots.
func (w *worker) evict(t slots.Tenant, limit int64, spend time.Duration, locked bool) keyspace.EvictResult {
	defer func() {
		if c := w.current; c != nil && c.parked == notParked { // as in Redis, its messages about the victims precede the reply
			w.ownPushes()
			w.mark = len(w.w.Buf)
		}
	}()
	v, rules := w.victims(), w.s.memory.rules.Load()
	start := time.Now()
	fruitless := 0
	for n := 1; ; n++ {
		var result keyspace.EvictResult
		switch {
		case t == 0 && w.s.memory.gauge.roughlyOver(limit) > 0:
			result = v.evictAny(rules, w.unixMillis(), locked)
		case t != 0 && w.s.ks.TenantExceeds(t, limit):
			result = v.evictOf(t, *rules, w.unixMillis(), locked)
		default:
			return keyspace.EvictedOne
		}
		switch result {
		case keyspace.EvictedNone:
			return keyspace.EvictedNone
		case keyspace.EvictedLater:
			if fruitless++; fruitless == maxFruitless {
				return keyspace.EvictedLater
			}
		default:
			fruitless = 0
			if t == 0 {
				w.s.memory.compression.noteEviction(w.last)
			}
			w.freeVictim(v.last, rules.Lazy, start.Add(spend))
		}
		if n%16 == 0 && time.Since(start) > spend {
			return keyspace.EvictedLater
		}
	}
}

// freeVictim frees what was evicted, until the given time; housekeeping does the
// rest.
func (w *worker) freeVictim(v *keyspace.Evictor, lazy bool, until time.Time) {
	timed := w.s.obs.latency.Monitoring()
	var start time.Time
	if timed {
		start = time.Now()
	}
	for more := !lazy && v.FreeSome(); more; {
		more = time.Now().Before(until) && v.FreeSome()
	}
	v.FreeLater()
	if timed {
		w.s.obs.latency.Event(latency.EventEvictionDel, int64(time.Since(start)))
	}
}

// maxFruitless is after how many attempts in a row without a victim a command
// leaves eviction to the goroutine.
const maxFruitless = 64

// victims returns the worker's evictors.
func (w *worker) victims() *evictors {
	if w.memory.evictor == nil {
		s, ordinary := w.s, w.s.ks.NewEvictor(w.cx.Rand, w.evicted)
		w.memory.evictor = &evictors{env: &s.env, rand: w.cx.Rand, told: w.evicted, overBy: s.overBy, ordinary: ordinary, last: ordinary}
		w.memory.evictor.usage = func() (limit, used int64) {
			clients, _ := s.clientMemoryParts()
			return s.lim.maxMemory.Load(), s.overBy(clients)
		}
	}
	return w.memory.evictor
}

// evicted is told of a victim just before it is removed, with its slot locked.
func (w *worker) evicted(db int, s slots.Slot, p *keyspace.Part, hash uint64, key []byte) {
	w.s.counters.EvictedKeys.Add(1) // before a client can miss the key
	w.s.keyGone(w, db, key, keyspace.CauseEvicted)
	w.s.keyRemoved(db, s, key)
	p.Changed(hash, key)
}

// exceed and met note when memory is used up and when there is room again.
func (m *memoryLimit) exceed(now int64) { m.exceeded.CompareAndSwap(0, max(now, 1)) }

func (m *memoryLimit) met(now int64) {
	if m.exceeded.Load() == 0 {
		return
	}
	if since := m.exceeded.Swap(0); since != 0 {
		m.total.Add(max(now-since, 0))
	}
}

// timeOverLimit is for how long memory was used up in all, and is now.
func (s *Server) timeOverLimit() (all, now time.Duration) {
	if since := s.memory.exceeded.Load(); since != 0 {
		now = max(time.Since(s.start.time)-time.Duration(since), 0)
	}
	return time.Duration(s.memory.total.Load()) + now, now
}

func (m *memoryLimit) resetStat() {
	m.exceeded.Store(0)
	m.total.Store(0)
}

// evictOn makes sure that a goroutine evicts until the limit of tenant t is met, or maxmemory if t is 0.
func (s *Server) evictOn(t slots.Tenant) {
	if t == 0 {
		if s.memory.working.CompareAndSwap(false, true) {
			s.pool.goUse(s.evictAway)
		}
	} else if _, running := s.memory.workingFor.LoadOrStore(t, nil); !running {
		s.pool.goUse(func(w *worker) { w.evictTenantAway(t) })
	}
}

// evictTenantAway is evictAway for a tenant's limit. It queues for the slot of a pinned tenant, which a busy one
// hardly ever leaves free.
func (w *worker) evictTenantAway(t slots.Tenant) {
	s := w.s
	defer s.memory.workingFor.Delete(t)
	for more := true; more && !s.ending(); w.x.Yield() {
		if t.Pinned() {
			w.x.LockSlot(t.Slot())
		}
		w.tick()
		limit := tenantLimit(&s.env, t)
		allowed := limit > 0 && !s.Replica() && s.mayEvict(w.unixMillis()) && !s.env.Settings.ImportMode.Load()
		more = allowed && w.freeForTenant(t, limit, evictSlice, t.Pinned()) == keyspace.EvictedLater
		if t.Pinned() {
			s.ks.Unlock(t.Slot())
		} else if slot, ok := w.victims().last.Contended(); ok && more {
			w.x.LockSlot(slot)
			s.ks.Unlock(slot)
		}
	}
}

// evictAway evicts until the limit is met, or nothing is left to be evicted. It
// may sleep for a slot.
func (s *Server) evictAway(w *worker) {
	defer s.memory.working.Store(false)
	for !s.ending() {
		limit := s.lim.maxMemory.Load()
		w.tick()
		if limit <= 0 || s.memory.gauge.roughlyOver(limit) <= 0 || s.overBy(limit) <= 0 { // evict uses one, freeExpired the other
			s.memory.met(w.last)
			return
		}
		if !s.mayEvict(w.unixMillis()) {
			return
		}
		result := w.victims().freeExpired(0, limit, w.unixMillis(), evictSlice, false)
		if result == keyspace.EvictedNone {
			result = w.compressAway(limit)
		}
		if result == keyspace.EvictedNone {
			if s.slotMoves.AbortImportsForMemory() || s.env.Settings.ImportMode.Load() {
				return
			}
			result = w.evict(0, limit, evictSlice, false)
		}
		switch result {
		case keyspace.EvictedNone:
			s.memory.exceed(w.tick())
			return
		case keyspace.EvictedLater:
			s.memory.exceed(w.tick())
			if slot, ok := w.victims().last.Contended(); ok {
				w.x.LockSlot(slot)
				s.ks.Unlock(slot)
			}
		}
		w.x.Yield()
	}
}

// evictSlice is how long the goroutine keeps the gate waiting.
const evictSlice = 200 * time.Microsecond

// growsMemory says which commands are refused when memory is used up: those
// that say so, and within MULTI all but those that end it.
func (w *worker) growsMemory(c *conn, spec *core.Spec) bool {
	if spec.Is(core.DenyOOM) {
		return true
	}
	if !c.Has(core.ClientMulti) {
		return false
	}
	if spec == w.s.specs.exec {
		return c.queuedAny(func(q *core.Spec) bool { return q.Is(core.DenyOOM) })
	}
	return !spec.Is(core.Immediate) || spec.Name == "multi" || spec.Name == "watch"
}

// growth estimates by how much the commands of a batch but the last one grow
// memory: with room for that, none of them runs beyond the limit.
func growth(steps []step) (n int64) {
	for i := range len(steps) - 1 {
		if st := &steps[i]; st.spec.Is(core.DenyOOM) {
			n += int64(keyspace.EntryBytes(lengthOf(st.args[1:])))
		}
	}
	return n
}

// tight reports whether a command of a batch, with slots locked, needs room made
// first: it has to go alone. Where memory is used up and cannot be made, w.oom is
// brought up to date instead.
func (w *worker) tight() bool {
	if m := &w.memory; m.tenantLimit > 0 && (m.oom || w.s.ks.TenantExceeds(m.tenant, m.tenantLimit)) {
		return true
	}
	limit := w.s.lim.maxMemory.Load()
	if w.memory.hasRoom(limit, w.last) {
		return false
	}
	if w.memory.oom {
		w.memory.oom = w.s.overBy(limit) > 0
		return false
	}
	return w.s.memory.gauge.roughlyOver(limit) > 0
}
