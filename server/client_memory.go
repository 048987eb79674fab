package server

import (
	"sync/atomic"
	"unsafe"

	"clusternode/config"
	"clusternode/internal/access/proxy"
	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/tenant"
)

// What connections cost is kept as a sum per loop, one for all goroutine
// connections, and brought up to date whenever a connection is settled.
// client_eviction.go closes connections when they use too much.

// clientAccounting is the sum of one loop. Its owner adds, anybody reads.
type clientAccounting struct {
	bytes     atomic.Int64 // counts toward maxmemory
	ofTenants atomic.Int64 // the buffers of tenants and the replies to queries, which do not
	_         [48]byte
}

// weight is what a connection counts for in its accounting.
type weight struct {
	accounting *clientAccounting
	bytes      atomic.Int64  // its owner writes
	class      atomic.Int32  // size class it is in, 0 none; changed under clientLimit.mu
	overflow   atomic.Uint32 // the outlimit.Limit for which output was dropped; anybody sets it, once
	// leaving is what it weighed when it was evicted; 0: it was not. It is set
	// under clientLimit.mu.
	leaving atomic.Int64

	client      *conn                         // set before it first enters a class
	tenant      atomic.Pointer[tenant.Tenant] // its owner writes
	ofTenant    int64                         // the part of bytes that is in accounting.ofTenants
	charge      tenant.Charge
	reclaimable atomic.Int64 // the part of charge that closing the connection frees
}

const leastClientsMax = 128 << 10 // with less nobody could talk to the node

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
	counted, ofTenants := s.clientMemoryParts()
	return counted + ofTenants
}

func (s *Server) clientMemoryParts() (counted, ofTenants int64) {
	counted, ofTenants = s.clients.accounting.bytes.Load(), s.clients.accounting.ofTenants.Load()
	for _, l := range s.loops {
		counted += l.accounting.bytes.Load()
		ofTenants += l.accounting.ofTenants.Load()
	}
	return counted, ofTenants
}

// memory is what the connection costs, bytes.
func (c *conn) memory() int64 {
	session := c.proxy.usage()
	if c.frozen != nil { // it belongs to a pooled worker
		return int64(c.frozen.TotalMem() - c.frozen.OMem + c.unread() + len(c.later) + session.Output)
	}
	n := clientcmd.ConnBytes + max(cap(c.in), c.inBuf.Len()) + c.multiSz + c.unread() + len(c.later) + session.Input + session.Output
	if b := c.block.Load(); b != nil {
		n += lengthOf(b.args)
	}
	return int64(n + c.subs.Memory() + c.track.Memory() + c.namesMemory() + c.tlsMemory())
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

const sparedFlags = core.ClientNoEvict | core.ClientReplica | core.ClientPrimary | core.ClientImports

// weigh brings the accounting up to date. The connection's owner calls it.
func (w *worker) weigh(c *conn) {
	if c.closed {
		return
	}
	if c.frozen == nil && c.weight.tenant.Load() != c.scope.quota.Tenant() { // a pooled worker may be changing the scope
		c.weight.tenant.Store(c.scope.quota.Tenant())
	}
	owner, n, charge := c.weight.tenant.Load(), c.memory(), int64(0)
	var last *core.Spec
	if c.frozen != nil { // a pooled worker may be changing lastCmd
		last = c.frozen.LastCommand
	} else {
		last = c.lastCmd
	}
	account, replies := owner, int64(0)
	if owner == nil && c.queries.concern(last) {
		account = w.s.env.Tenants.Account(0)
		replies = c.queries.update(last, int64(c.unread()+c.proxy.usage().Output), c.weight.charge.Bytes(), account)
	}
	if owner == nil {
		c.weight.set(n, replies)
	} else {
		c.weight.set(n, max(n-clientcmd.ConnBytes, 0))
		hidden := c.parser.Arguments()*proxy.ArgumentBytes + c.out.Retained() + c.proxy.hiddenMemory(c.readPaused, c.out.Len() > 0)
		charge = (n + int64(hidden)) &^ (chargeUnit - 1)
	}
	limits := &w.s.clients.limit
	limit := limits.bytes.Load()
	if limit == 0 && charge+replies == 0 && c.weight.charge.Bytes() == 0 && c.weight.class.Load() == 0 {
		return
	}
	evictable := charge > 0 || limit > 0 && !c.closing && !c.sparedEviction()
	if c.frozen != nil && c.unread()+len(c.later)+c.proxy.usage().Output <= tenant.SmallWork {
		c.weight.reclaimable.Store(0) // its command is running
	} else {
		c.weight.reclaimable.Store(charge)
	}
	if c.weight.client == nil {
		c.weight.client = c
	}
	limits.rank(&c.weight, evictable)
	c.weight.charge.Set(account, charge+replies)
	if limit > 0 {
		limits.enforce(limit, w.s.clientMemory)
	}
}

// chargeUnit is the precision with which a connection is charged to its tenant. An ordinary request changes nothing.
const chargeUnit = 8 << 10

// set replaces the bytes of the connection in its accounting. ofTenant of them are working memory.
func (g *weight) set(n, ofTenant int64) {
	was := g.bytes.Load()
	if n != was {
		g.bytes.Store(n)
	}
	if change := (n - ofTenant) - (was - g.ofTenant); change != 0 {
		g.accounting.bytes.Add(change)
	}
	if ofTenant != g.ofTenant {
		g.accounting.ofTenants.Add(ofTenant - g.ofTenant)
		g.ofTenant = ofTenant
	}
}

// unweigh takes a connection that is closed out of the accounting.
func (cs *clientSet) unweigh(g *weight) {
	cs.limit.rank(g, false)
	g.set(0, 0)
	g.charge.Release()
	cs.limit.forget(g)
}

// evictClient closes a connection for its size; its owner calls it.
func (w *worker) evictClient(c *conn) {
	switch limit := c.weight.overflow.Load(); {
	case c.outputDropped:
		return
	case limit == outlimit.OutputBuffer:
		w.closeForOutput(c)
		return
	case c.weight.leaving.Load() == 0: // else clientLimit has counted it
		w.s.counters.EvictedClients.Add(1)
	}
	if owner := c.weight.tenant.Load(); owner != nil {
		owner.CountEviction()
		c.proxy.explain(c.weight.overflow.Load())
	}
	w.s.log.Notice("Evicting client: %s", c.describe())
	w.hangUp(c)
}
