package tenant

import (
	"sync"
	"time"
)

// Writes stay in memory until all replicas have them. A tenant that writes faster than a replica reads would fill the
// node and then cost the shard that replica, so it is slowed down instead.

const (
	// writeStep is how many bytes a connection writes between two looks at the replication stream.
	writeStep = 64 << 10
	// laggingNanosPerByte limits a tenant to 1 MB/s while its writes pile up.
	laggingNanosPerByte = 1000
)

// writers counts what tenants have written since the replication stream began to pile up.
type writers struct {
	mu      sync.Mutex
	episode int // increases whenever the replicas have caught up
	tenants int64
	bytes   int64
}

// written is a tenant's part of writers.bytes. writers.mu guards it.
type written struct {
	episode int
	bytes   int64
}

// maxLagging is the part of the node's free memory that the replication stream may take before writers are slowed.
func (m NodeMemory) maxLagging() int64 {
	return NodeMemory{Limit: m.Limit, Stored: m.Stored}.Pool() / 3
}

func (m NodeMemory) congested() bool { return m.Lagging > m.maxLagging() }

// add counts bytes of a tenant, and reports whether it has written at least the average.
func (w *writers) add(own *written, bytes int64, m NodeMemory) (heavy bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if m.Lagging < m.maxLagging()/4 {
		w.episode++
		w.tenants, w.bytes = 0, 0
		return false
	}
	if own.episode != w.episode || own.bytes == 0 {
		*own = written{episode: w.episode}
		w.tenants++
	}
	own.bytes += bytes
	w.bytes += bytes
	return own.bytes >= w.bytes/w.tenants && own.bytes >= SmallWork
}

// Wrote counts bytes that the connection has added to the replication stream. AwaitsReplicas has the result.
func (c *Connection) Wrote(bytes int, now int64) {
	if sum := int64(c.unpaid) + int64(bytes); sum < writeStep {
		c.unpaid = int32(sum)
	} else {
		c.payWrites(sum, now)
	}
}

func (c *Connection) payWrites(bytes, now int64) {
	t := c.tenant
	c.unpaid = 0
	if t == nil {
		return
	}
	m := t.ledger.memory()
	if t.ledger.writers.add(&t.written, bytes, m) && m.congested() {
		t.writes.Spend(bytes*laggingNanosPerByte, now)
	}
}

// WriteRetry is the time after which a write asks AwaitsReplicas again.
const WriteRetry = 10 * time.Millisecond

// AwaitsReplicas reports whether the tenant's writes must wait. Its debt ends when the replicas catch up. t may be nil.
func (t *Tenant) AwaitsReplicas(now int64) bool {
	return t != nil && t.writes.spentUntil.Load() > now && t.stillCongested()
}

func (t *Tenant) stillCongested() bool {
	congested := t.ledger.memory().congested()
	if !congested {
		t.writes.spentUntil.Store(0)
	}
	return congested
}
