package server

import (
	"slices"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/tenant"
	"clusternode/internal/tenant/isolation"
)

// tenantMemory implements tenant.Node.
type tenantMemory struct {
	env     *core.Env
	clients *clientLimit
	read    func() tenant.NodeMemory

	reviewing sync.Mutex // guards garbage
	garbage   osproc.Squeezer
}

// attachTenantMemory makes the tenants' working memory depend on that of the node.
func attachTenantMemory(s *Server) {
	s.env.Tenants.Attach(&tenantMemory{env: &s.env, clients: &s.clients.limit, read: func() tenant.NodeMemory {
		limit := s.lim.maxMemory.Load()
		if limit == 0 {
			return tenant.NodeMemory{}
		}
		// What waits only for a standby takes memory, but must not slow the writers.
		buffers, stream := s.repl.bufferBytes(), s.repl.Stream.Bytes()-s.repl.primary.StandbyBytes()
		lagging := max(stream-s.repl.primary.BacklogBytes(), 0)
		return tenant.NodeMemory{Limit: limit, Stored: s.overBy(0), Lagging: lagging, Freeing: s.ks.PendingFree() + buffers - stream}
	}})
}

func (m *tenantMemory) Memory() tenant.NodeMemory { return m.read() }

func (m *tenantMemory) Keys(t *tenant.Tenant) (used, limit int64) {
	return m.env.KS.TenantMemory(t.Number()), m.env.TenantLimit(t.Definition())
}

func (m *tenantMemory) Review() {
	node, working := m.read(), m.env.Tenants.Ledger.Total()
	if node.Limit == 0 {
		return
	}
	if working > node.Pool() {
		m.clients.divide(node.Pool(), m.env.Tenants.All())
	}
	if m.reviewing.TryLock() {
		defer m.reviewing.Unlock()
		m.garbage.Check(node.Stored+node.Lagging+node.Freeing+working, node.Limit, node.Reserve()/2)
	}
}

// mayWrite reports whether a command, which is nil if it is unknown, can add much to the replication stream. A blocking
// command must not be delayed, because it could then take an element for a client that has left.
func mayWrite(spec *core.Spec, transaction []queued) bool {
	switch {
	case spec == nil || spec.Is(core.Blocking):
		return false
	case spec.Name == "exec":
		return slices.ContainsFunc(transaction, func(q queued) bool { return mayWrite(q.spec, nil) })
	}
	return spec.Is(core.DenyOOM) || runsScript(spec) && !spec.Is(core.ReadOnly)
}

// largeRequest is the length from which a tenant's request is not even copied on an event loop.
const largeRequest = 2 << 20

// admitsRequest reports whether a tenant has room to run or queue a request of n bytes, which is charged already.
func admitsRequest(owner *tenant.Tenant, spec *core.Spec, n int64, queued bool) bool {
	switch {
	case queued || spec == nil || !spec.Is(core.Write):
		return owner.Admits(n)
	case spec.Is(core.DenyOOM) && !owner.MayStore(0, n):
		return false
	}
	return owner.Admits(2 * n) // for the value and for the replication stream
}

// execMemory is the reservation of a running transaction. It also frees the queue of a large one as its commands run, so
// that the keys and the effects take its place.
type execMemory struct {
	owner   *tenant.Tenant
	charge  tenant.Charge
	size    int // of the queue
	garbage int
}

// reserve reports whether a tenant's transaction may run. copied is the size of the proxy's copy on this node, which is
// freed then. The slots of the keys are locked.
func (m *execMemory) reserve(x *core.Ctx, commands []queued, copied int) bool {
	amplifies := slices.ContainsFunc(commands, func(q queued) bool { return isolation.NeedsGrowth(q.spec) })
	if !amplifies && m.size < tenant.SmallWork || x.Env.Settings.MaxMemory.Load() == 0 {
		return true
	}
	var growth isolation.Growth
	stored, spec, args := int64(0), x.Spec, x.Args
	for _, q := range commands {
		if q.spec.Is(core.DenyOOM) {
			stored += int64(lengthOf(q.args))
		}
		if amplifies && x.Bind(q.spec, q.args, q.db) {
			x.BindParts()
			growth.Add(x)
		}
	}
	x.Bind(spec, args, x.C.DB)
	stored += growth.Bytes()
	return stored < tenant.SmallWork || m.owner.MayStore(0, stored) && m.charge.Reserve(m.owner, stored-int64(copied))
}

// hugeTransaction is the size of a queue from which its garbage is worth extra collections.
const hugeTransaction = 32 << 20

// ran frees a command of a large transaction.
func (m *execMemory) ran(q *queued) {
	const minGarbage = 8 << 20
	n := lengthOf(q.args)
	m.garbage += n + len(q.args)*argBytes
	q.args = nil
	if m.size >= hugeTransaction && m.garbage >= max(m.size/16, minGarbage) {
		m.garbage = 0
		osproc.CollectSoon()
	}
	if q.spec.Is(core.DenyOOM) { // it is in the keys now, and the connection's charge stands for the effects
		m.charge.Set(m.owner, m.charge.Bytes()-int64(n))
	}
}
