package server

import (
	"maps"
	"math"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
)

// Connections are closed for their size at maxmemory-clients, and when tenants have more working memory than the node can
// give them. Each tenant has the same share of either limit, and all other clients together have one more. Only those
// above their share lose connections, the largest first. As in Redis, connections are kept in classes by size.

// The first class ends at 32 KiB, and each other one at twice the one before. Source: CLIENT_MEM_USAGE_BUCKETS of Redis 7.2.
const (
	sizeClasses    = 19
	firstClassBits = 15
)

// clientLimit has the connections that may be evicted.
type clientLimit struct {
	bytes   atomic.Int64 // maxmemory-clients, or 0
	leaving atomic.Int64 // the bytes of the connections in closing

	mu        sync.Mutex
	classes   [sizeClasses + 1]map[*weight]struct{}
	closing   map[*weight]struct{} // evicted, but not closed yet
	hadTenant bool
}

func sizeClassOf(n int64) int32 {
	return int32(min(max(bits.Len64(uint64(n))-firstClassBits, 0)+1, sizeClasses))
}

// rank moves a connection to the class of its size, or out of all.
func (l *clientLimit) rank(g *weight, evictable bool) {
	class := int32(0)
	if evictable {
		class = sizeClassOf(max(g.bytes.Load(), g.reclaimable.Load()))
	}
	if class == g.class.Load() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hadTenant = l.hadTenant || g.tenant.Load() != nil
	if g.leaving.Load() == 0 {
		l.moveLocked(g, class)
	}
}

func (l *clientLimit) moveLocked(g *weight, class int32) {
	if was := g.class.Swap(class); was != 0 {
		delete(l.classes[was], g)
	}
	if class != 0 {
		if l.classes[class] == nil {
			l.classes[class] = make(map[*weight]struct{})
		}
		l.classes[class][g] = struct{}{}
	}
}

// forget is called for a closed connection, after it has left its class.
func (l *clientLimit) forget(g *weight) {
	if g.leaving.Load() == 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.closing, g)
	n := g.leaving.Swap(0)
	l.leaving.Add(-n)
	if n >= largeEviction {
		osproc.CollectSoon()
	}
}

// largeEviction is the size of an evicted client whose buffers are worth a garbage collection. Other clients take its
// room at once, so the process would otherwise grow to several times the limit.
const largeEviction = 8 << 20

func (l *clientLimit) largestFirstLocked(yield func(*weight) bool) {
	for class := sizeClasses; class > 0; class-- {
		for g := range l.classes[class] {
			if !yield(g) {
				return
			}
		}
	}
}

func (l *clientLimit) evictLocked(g *weight) {
	n := g.bytes.Load()
	g.leaving.Store(n) // before it leaves its class, so that forget sees it
	l.moveLocked(g, 0)
	if l.closing == nil {
		l.closing = map[*weight]struct{}{}
	}
	l.closing[g] = struct{}{}
	l.leaving.Add(n)
	g.client.s.counters.EvictedClients.Add(1)
	g.client.owner.post(message{kind: messageEvict, c: g.client})
}

// enforce applies maxmemory-clients. total returns the memory of all connections.
func (l *clientLimit) enforce(limit int64, total func() int64) {
	excess := func() int64 { return -l.leaving.Load() + total() - limit }
	if excess() <= 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	used, share := map[*tenant.Tenant]int64{nil: math.MaxInt64}, int64(0)
	if l.hadTenant {
		clear(used)
		pool := -excess()
		for g := range l.largestFirstLocked {
			n := g.bytes.Load()
			used[g.tenant.Load()] += n
			pool += n
		}
		share = tenant.Share(pool, slices.Collect(maps.Values(used)))
	}
	for g := range l.largestFirstLocked {
		if excess() <= 0 {
			return
		}
		if owner := g.tenant.Load(); used[owner] > share {
			used[owner] -= g.bytes.Load()
			l.evictLocked(g)
		}
	}
}

// divide evicts connections until the working memory of the tenants fits into a pool.
func (l *clientLimit) divide(pool int64, tenants []*tenant.Tenant) {
	l.mu.Lock()
	defer l.mu.Unlock()
	used, evictable, excess := map[*tenant.Tenant]int64{}, map[*tenant.Tenant]int64{}, -pool
	for _, t := range tenants {
		if n := t.WorkingMemory(); n > 0 {
			used[t] = n
			excess += n
		}
	}
	for g := range l.closing {
		n := min(g.reclaimable.Load(), used[g.tenant.Load()])
		used[g.tenant.Load()] -= n
		excess -= n
	}
	for g := range l.largestFirstLocked {
		evictable[g.tenant.Load()] += g.reclaimable.Load()
	}
	share := tenant.Share(pool, slices.Collect(maps.Values(used)))
	for g := range l.largestFirstLocked {
		if excess <= 0 {
			return
		}
		// If a script or transaction has the memory, closing the tenant's small connections would not help.
		if owner, n := g.tenant.Load(), g.reclaimable.Load(); n > 0 && used[owner] > share && evictable[owner] > tenant.SmallWork {
			used[owner] -= n
			evictable[owner] -= n
			excess -= n
			l.evictLocked(g)
		}
	}
}
