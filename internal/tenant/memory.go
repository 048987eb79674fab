package tenant

import (
	"math"
	"slices"
	"sync/atomic"

	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

// ErrMemory is the reply to a command, transaction or script for which the node has no room.
const ErrMemory = errtext.Wording("OOM The node is short of memory, and this tenant would exceed its share. Use smaller requests, or try again later")

// These replace ErrMemory for a query in a database without a tenant. With ErrQueriesBusy, it would fit if it ran alone.
const (
	ErrQueryMemory = errtext.Wording("OOM The query needs more memory than the node has free (maxmemory). Ask for fewer documents or fields, or use a cursor")
	ErrQueriesBusy = errtext.Wording("OOM Other queries and their unread replies use the free memory of the node (maxmemory). Try again later")
)

const (
	// SmallWork is the size, in bytes, below which a command or transaction runs without a reservation.
	SmallWork = 1 << 20
	// QueueMargin is the room that a large transaction needs for each further command. Without it, the connection would
	// be closed before a command is refused.
	QueueMargin = 4 << 20
	// modestWork is the working memory up to which a tenant is not delayed by the garbage of others.
	modestWork = 8 << 20
	// minReserve is the smallest result of NodeMemory.Reserve.
	minReserve = 32 << 20
	// reviewStep is the growth of the charges between two calls of Node.Review.
	reviewStep = 1 << 20
)

// NodeMemory is a node's memory apart from the working memory of its tenants, in bytes.
type NodeMemory struct {
	Limit   int64 // maxmemory, or 0
	Stored  int64 // what counts toward maxmemory
	Lagging int64 // the part of the replication stream that waits for a replica or the AOF
	Freeing int64 // other temporary memory, such as deleted values that have not been freed yet
}

// Reserve is the working memory that tenants have even if the node is full.
func (m NodeMemory) Reserve() int64 { return max(m.Limit/8, minReserve) }

// Pool is the working memory that all tenants may have together.
func (m NodeMemory) Pool() int64 {
	if m.Limit == 0 {
		return math.MaxInt64 / 2
	}
	return max(min(m.Limit, math.MaxInt64/4)-m.Stored-m.Lagging-m.Freeing, m.Reserve())
}

// Node is what a Ledger needs from its server. Its methods must not wait.
type Node interface {
	Memory() NodeMemory
	// Keys returns the memory of a tenant's keys, and their limit on this node or 0.
	Keys(*Tenant) (used, limit int64)
	// Review disconnects clients and frees garbage if the node is short of memory.
	Review()
}

// Ledger divides a node's free memory among its tenants. It counts their working memory, which is all that they cause
// except for their keys. Any goroutine may use it.
type Ledger struct {
	node     Node // nil: there are no limits
	registry *Registry
	ordinary *Tenant // see Registry.Account
	total    atomic.Int64
	growth   atomic.Int64 // the sum of all increases of total
	writers  writers
}

// Attach enables the limits, before the first tenant is used.
func (r *Registry) Attach(node Node) {
	r.Ledger.node = node
	r.Ledger.registry = r
	r.Ledger.ordinary = &Tenant{ledger: &r.Ledger}
}

// Account returns whom the search queries and cursors of a database are charged to. The databases without a tenant
// share an account, which has only working memory and no Definition. The result is nil before Attach.
func (r *Registry) Account(db int) *Tenant {
	if slots.TenantOf(db) == 0 {
		return r.Ledger.ordinary
	}
	return r.OfDB(db)
}

// Overdrawn reports whether the tenant has more than twice the working memory that the node has for all.
func (t *Tenant) Overdrawn() bool { return t.WorkingMemory()/2 > t.ledger.memory().Pool() }

// Total returns the working memory of all tenants.
func (l *Ledger) Total() int64 { return l.total.Load() }

// Review must be called periodically, because the node's keys can take the room of the tenants.
func (l *Ledger) Review() {
	if l.node != nil && (len(l.registry.All()) > 0 || l.Total() > 0) {
		l.node.Review()
	}
}

func (l *Ledger) memory() NodeMemory {
	if l.node == nil {
		return NodeMemory{}
	}
	return l.node.Memory()
}

// Share returns the largest amount such that the demands fit into a pool if none may exceed it. It reorders demands.
func Share(pool int64, demands []int64) int64 {
	slices.Sort(demands)
	for i, demand := range demands {
		even := pool / int64(len(demands)-i)
		if demand > even {
			return even
		}
		pool -= demand
	}
	return math.MaxInt64
}

// WorkingMemory returns the sum of the tenant's charges.
func (t *Tenant) WorkingMemory() int64 { return t.working.Load() }

// AwaitsCollection reports whether the tenant's next large allocation must wait for a running garbage collection. Its room
// may be that of an evicted client, whose memory is not free yet. A tenant with little working memory does not wait,
// because the garbage is probably another's. t may be nil.
func (t *Tenant) AwaitsCollection() bool { return t != nil && t.WorkingMemory() > modestWork }

// AddWorkingMemory charges bytes, or refunds them if they are negative. Most callers use a Charge.
func (t *Tenant) AddWorkingMemory(bytes int64) {
	l := t.ledger
	t.working.Add(bytes)
	l.total.Add(bytes)
	if bytes <= 0 || l.node == nil {
		return
	}
	if sum := l.growth.Add(bytes); sum/reviewStep != (sum-bytes)/reviewStep {
		l.node.Review()
	}
}

// SetTables replaces the charge for the tenant's cached scripts and its tracking table, which are sampled.
func (t *Tenant) SetTables(bytes int64) {
	if bytes != t.tables.Load() {
		t.AddWorkingMemory(bytes - t.tables.Swap(bytes))
	}
}

// AllowsTable reports whether the tenant's tracking table may have a size. It gets half of what the tenant can have.
func (t *Tenant) AllowsTable(bytes int64) bool {
	if t == nil || bytes < SmallWork {
		return true
	}
	wanted := 2*bytes - min(t.tables.Load(), bytes)
	return t.Room(wanted) >= wanted
}

// Room returns how many of the wanted bytes the tenant may add to its working memory. It is negative if the tenant has
// too much already. A tenant may take memory that a larger one holds, which must then give it up. A nil tenant has no limit.
func (t *Tenant) Room(wanted int64) int64 {
	if t == nil {
		return wanted
	}
	l := t.ledger
	pool := l.memory().Pool()
	if wanted <= pool-l.Total() || l.node == nil {
		return wanted
	}
	demands := []int64{math.MaxInt64}
	for _, other := range l.registry.All() {
		if used := other.WorkingMemory(); used > 0 && other != t {
			demands = append(demands, used)
		}
	}
	if used := l.ordinary.WorkingMemory(); used > 0 && t != l.ordinary {
		demands = append(demands, used)
	}
	return min(wanted, Share(pool, demands)-t.WorkingMemory())
}

// Admits reports whether the tenant has Room for all the bytes, and counts a refusal otherwise.
func (t *Tenant) Admits(bytes int64) bool {
	return t.Room(bytes) >= bytes || t.refuse()
}

func (t *Tenant) refuse() (admitted bool) {
	t.Stats.Refused.Add(1)
	t.noteShortage()
	return false
}

// MayStore reports whether a command, transaction or script that has added some bytes to the tenant's keys may add more.
// As in Redis, it can exceed the tenant's limit. But it must not endanger the node, nor take what other tenants were
// promised. A nil tenant has no limit.
func (t *Tenant) MayStore(added, more int64) bool {
	if t == nil {
		return true
	}
	l := t.ledger
	m := l.memory()
	if m.Limit == 0 {
		return true
	}
	used, limit := l.node.Keys(t)
	if added+more < SmallWork { // only a long series of these can do harm
		nearLimit := limit > 0 && used-limit <= max(limit/8, SmallWork)
		return nearLimit || m.Stored-m.Limit <= m.Reserve() || t.refuse()
	}
	margin, promised := m.Reserve()/2, int64(0)
	switch {
	case limit == 0:
	case used+more <= limit: // another tenant may have used the margin
		margin = 2 * m.Reserve()
	default:
		promised = l.promised(t, m.Limit-(m.Stored-used)-limit)
	}
	return m.Stored-m.Limit+promised+more <= margin || t.refuse()
}

// Endangers reports whether storing more bytes would take the node beyond all that MayStore allows, and counts a refusal
// then. It is the last resort for a running transaction whose estimate was wrong. t may be nil.
func (t *Tenant) Endangers(more int64) bool {
	if t == nil {
		return false
	}
	m := t.ledger.memory()
	return m.Limit > 0 && m.Stored-m.Limit+more > 2*m.Reserve() && !t.refuse()
}

// promised returns the unused part of the other tenants' limits, but no more than most.
func (l *Ledger) promised(except *Tenant, most int64) (sum int64) {
	for _, t := range l.registry.All() {
		if used, limit := l.node.Keys(t); t != except {
			sum += max(min(limit-used, most-sum), 0)
		}
	}
	return sum
}

// Charge is the working memory of one connection or activity. The zero value is empty. It is not safe for concurrent use.
type Charge struct {
	tenant *Tenant
	bytes  int64
}

// Bytes returns the charged amount.
func (c *Charge) Bytes() int64 { return c.bytes }

// Set replaces the charge, whether the tenant has room or not. Nothing is charged to a nil tenant.
func (c *Charge) Set(t *Tenant, bytes int64) {
	if t != c.tenant {
		c.Release()
		c.tenant = t
	}
	if change := bytes - c.bytes; change != 0 && t != nil {
		c.bytes = bytes
		t.AddWorkingMemory(change)
	}
}

// Reserve is Set, unless the tenant lacks the room.
func (c *Charge) Reserve(t *Tenant, bytes int64) bool {
	if t != c.tenant {
		c.Release()
	}
	if !t.Admits(bytes - c.bytes) {
		return false
	}
	c.Set(t, bytes)
	if t != nil {
		t.ledger.Review() // the activity may produce garbage without growing
	}
	return true
}

// Release refunds the charge.
func (c *Charge) Release() {
	if c.bytes != 0 {
		c.tenant.AddWorkingMemory(-c.bytes)
		c.bytes = 0
	}
}
