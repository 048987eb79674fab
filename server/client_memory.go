package server

import (
	"math/bits"
	"sync"
	"sync/atomic"
	"unsafe"

	"clusternode/command"
	"clusternode/config"
	"clusternode/internal/netx/outlimit"
)

// What connections cost is kept as a sum per loop, one for all goroutine
// connections, and brought up to date whenever a connection is settled.
// maxmemory-clients closes the largest connections when the sum is above it; to
// find them without a look at all, they are kept in classes by size, as Redis
// does.

// clientAccounting is the sum of one loop. Its owner adds, anybody reads.
type clientAccounting struct {
	bytes atomic.Int64
	_     [56]byte
}

// weight is what a connection counts for in its accounting.
type weight struct {
	accounting *clientAccounting
	bytes      atomic.Int64 // its owner writes
	class      atomic.Int32 // size class it is in, 0 none; changed under clientLimit.mu
	// leaving is what it weighed when it was evicted; 0: it was not. It is set
	// under clientLimit.mu.
	leaving  atomic.Int64
	overflow atomic.Uint32 // the outlimit.Limit for which output was dropped; anybody sets it, once
}

// sizeClasses of connections: the first ends at 32 KiB, each other one at twice
// the one before. Source: CLIENT_MEM_USAGE_BUCKETS of Redis 7.2.
const (
	sizeClasses     = 19
	firstClassBits  = 15
	leastClientsMax = 128 << 10 // with less nobody could talk to the node
)

// clientLimit is maxmemory-clients.
type clientLimit struct {
	bytes   atomic.Int64 // 0: none
	leaving atomic.Int64 // of connections that are evicted and not closed yet
	evicted atomic.Int64 // how many ever

	mu      sync.Mutex
	classes [sizeClasses + 1]map[*conn]struct{} // guarded by mu
}

func sizeClassOf(n int64) int32 {
	return int32(min(max(bits.Len64(uint64(n))-firstClassBits, 0)+1, sizeClasses))
}

// bindClientLimit connects it with its directives.
func (s *Server) bindClientLimit(c *config.Config) {
	s.apply(func() error {
		limit := c.Int("maxmemory-clients")
		if limit < 0 { // percent
			limit = int64(float64(c.Int("maxmemory")) * float64(-limit) / 100)
		}
		if limit > 0 {
			limit = max(limit, leastClientsMax)
		}
		was := s.clients.limit.bytes.Swap(limit)
		if limit != was && s.life.started.Load() {
			s.weighAll()
		}
		return nil
	}, "maxmemory-clients", "maxmemory")
}

// weighAll lets every owner look at its connections.
func (s *Server) weighAll() {
	for _, l := range s.loops {
		l.post(message{kind: messageCall, call: func() { l.each(func(c *conn) { l.worker().weigh(c) }) }})
	}
	for _, k := range s.net.streams.list() {
		s.tasks.Go(func() { k.drive(func(w *worker) { w.weigh(&k.conn) }) })
	}
}

// clientMemory is the bytes of all connections.
func (s *Server) clientMemory() int64 {
	n := s.clients.accounting.bytes.Load()
	for _, l := range s.loops {
		n += l.accounting.bytes.Load()
	}
	return n
}

// memory is what the connection costs, bytes.
func (c *conn) memory() int64 {
	session := c.proxy.usage()
	if c.frozen != nil { // it belongs to a pooled worker
		return int64(c.frozen.TotalMem() - c.frozen.OMem + c.unread() + len(c.later) + session.Output)
	}
	n := command.ConnBytes + max(cap(c.in), c.inBuf.Len()) + c.multiSz + c.unread() + len(c.later) + session.Input + session.Output
	if b := c.block.Load(); b != nil {
		n += lengthOf(b.args)
	}
	return int64(n + c.subscriptionMemory() + c.track.memory() + c.namesMemory() + c.tlsMemory())
}

// watchedBytes is what a watched key costs beside its name, about: itself, and a
// place in the lists of its partition.
const watchedBytes = int(unsafe.Sizeof(watchedKey{})) + 96

// namesMemory is the bytes of the connection's names and watched keys.
func (c *conn) namesMemory() int {
	return len(c.Name) + len(c.LibName) + len(c.LibVer) + c.watch.bytes
}

// sparedEviction reports whether CLIENT NO-EVICT protects it.
func (c *conn) sparedEviction() bool {
	if c.frozen != nil {
		return c.frozen.NoEvict
	}
	return c.Has(sparedFlags)
}

const sparedFlags = command.ClientNoEvict | command.ClientReplica | command.ClientPrimary | command.ClientImports

// weigh brings the accounting up to date. The connection's owner calls it.
func (w *worker) weigh(c *conn) {
	if c.closed {
		return
	}
	n := c.memory()
	if d := n - c.weight.bytes.Load(); d != 0 {
		c.weight.bytes.Store(n)
		c.weight.accounting.bytes.Add(d)
	}
	if limit := w.s.clients.limit.bytes.Load(); limit > 0 || c.weight.class.Load() != 0 {
		w.s.clients.limit.rank(c, limit > 0 && !c.closing && !c.sparedEviction())
		w.s.evictClients(limit)
	}
}

// unweigh takes a connection that is closed out of the accounting.
func (cs *clientSet) unweigh(c *conn) {
	cs.limit.rank(c, false)
	c.weight.accounting.bytes.Add(-c.weight.bytes.Swap(0))
	cs.limit.leaving.Add(-c.weight.leaving.Swap(0))
}

// rank moves the connection to the class of its size, or out of all.
func (l *clientLimit) rank(c *conn, in bool) {
	class := int32(0)
	if in {
		class = sizeClassOf(c.weight.bytes.Load())
	}
	if class == c.weight.class.Load() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.weight.leaving.Load() == 0 {
		l.moveLocked(c, class)
	}
}

func (l *clientLimit) moveLocked(c *conn, class int32) {
	if was := c.weight.class.Swap(class); was != 0 {
		delete(l.classes[was], c)
	}
	if class != 0 {
		if l.classes[class] == nil {
			l.classes[class] = make(map[*conn]struct{})
		}
		l.classes[class][c] = struct{}{}
	}
}

// evictClients closes connections, the largest first, until the rest is within
// the limit.
func (s *Server) evictClients(limit int64) {
	l := &s.clients.limit
	if limit <= 0 || s.clientMemory()-l.leaving.Load() <= limit {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for class := sizeClasses; class > 0 && s.clientMemory()-l.leaving.Load() > limit; class-- {
		for c := range l.classes[class] {
			l.moveLocked(c, 0)
			n := c.weight.bytes.Load()
			c.weight.leaving.Store(n)
			l.leaving.Add(n)
			l.evicted.Add(1)
			c.owner.post(message{kind: messageEvict, c: c})
			if s.clientMemory()-l.leaving.Load() <= limit {
				return
			}
		}
	}
}

// evictClient closes a connection for its size; its owner calls it.
func (w *worker) evictClient(c *conn) {
	switch limit := c.weight.overflow.Load(); {
	case limit != 0 && c.outputDropped:
		return
	case limit == outlimit.OutputBuffer:
		w.closeForOutput(c)
		return
	case c.weight.leaving.Load() == 0: // else evictClients has counted it
		w.s.clients.limit.evicted.Add(1)
	}
	w.s.log.Notice("Evicting client: %s", c.describe())
	w.hangUp(c)
}
