package tenant

import (
	"sync/atomic"
	"time"
)

// burst is how far a tenant may get ahead of its rate limit.
const burst = int64(100 * time.Millisecond)

// Connection applies a tenant's limits to one connection on one node. The zero value belongs to no tenant. Times are in
// nanoseconds of a monotonic clock that all connections of the node share.
type Connection struct {
	tenant *Tenant
	direct bool  // the client is connected to this node's proxy
	unpaid int32 // see Wrote
	due    int64 // when its next command may run
	rate   int64 // the limit that due was computed with
	busDue int64 // like due, for its messages on the cluster bus
}

// Join counts the connection for a tenant, instead of its current one. It changes nothing if maxclients forbids that.
func (c *Connection) Join(t *Tenant, direct bool) bool {
	if t == c.tenant {
		return true
	}
	if limit := t.Definition().MaxClients; t.connections.Add(1) > limit && limit > 0 {
		t.connections.Add(-1)
		t.Stats.Rejected.Add(1)
		return false
	}
	c.Leave()
	if *c = (Connection{tenant: t, direct: direct, unpaid: int32(min(t.unpaid.Swap(0), SmallWork))}); direct {
		t.Stats.Clients.Add(1)
	}
	t.Stats.Logins.Add(1)
	return true
}

// Leave ends the connection's login, if it has one.
func (c *Connection) Leave() {
	if c.tenant == nil {
		return
	}
	if c.tenant.connections.Add(-1); c.direct {
		c.tenant.Stats.Clients.Add(-1)
	}
	c.tenant.unpaid.Add(int64(c.unpaid))
	*c = Connection{}
}

// Charge counts commands that have started. Each connection then has its own turn, so waiting ones do not compete.
func (c *Connection) Charge(commands int, now int64) {
	t := c.tenant
	if t == nil {
		return
	}
	t.Stats.Commands.Add(int64(commands))
	if c.rate = t.Definition().RateLimit; c.rate > 0 {
		c.due = t.commands.Spend(int64(commands)*int64(time.Second)/c.rate, now) - burst
	}
}

// Joined reports whether the connection belongs to a tenant.
func (c *Connection) Joined() bool { return c.tenant != nil }

// Places returns the semaphore for the tenant's offloaded commands, or nil without a tenant. These commands may wait for
// its scripts, so they must not take the places of other clients.
func (c *Connection) Places() chan struct{} {
	if c.tenant == nil {
		return nil
	}
	return c.tenant.places
}

// WaitingPlaces is Places for the commands that mostly wait, such as CLIENT KILL.
func (c *Connection) WaitingPlaces() chan struct{} {
	if c.tenant == nil {
		return nil
	}
	return c.tenant.waits
}

// Tenant returns the connection's tenant, or nil.
func (c *Connection) Tenant() *Tenant { return c.tenant }

// Owes is a quick check whether Delay may be positive.
func (c *Connection) Owes(now int64) bool { return max(c.due, c.busDue) > now }

// Delay returns how long the connection must wait before it asks again, or 0 if its next command may run.
func (c *Connection) Delay(now int64) time.Duration {
	due := c.busDue
	if c.rate > 0 && c.rate == c.tenant.Definition().RateLimit {
		due = max(due, c.due)
	}
	if due <= now {
		return 0
	}
	c.tenant.Stats.Throttled.Add(1)
	// The minimum saves wake-ups, and the maximum lets a new limit take effect.
	return min(max(time.Duration(due-now), time.Millisecond), time.Second)
}

// busNanosPerByte limits a tenant to 10 MB/s while messages queue up on the cluster bus.
const busNanosPerByte = 100

// AdmitMessage is called before a message goes to the cluster bus, whose fullest link has used the share fill of its
// buffer. An overflow would disconnect the subscribers of all tenants. So the publisher is delayed afterwards, and if that
// does not help, as in a script, its message is refused.
func (c *Connection) AdmitMessage(bytes int, fill float64, now int64) bool {
	if fill < 0.125 {
		return true
	}
	cost := int64(bytes) * busNanosPerByte
	if fill > 0.75 { // the link takes less than that rate, and would soon overflow
		cost *= 100
	}
	if fill > 0.5 && c.tenant.messages.Spend(0, now)+cost > now+int64(time.Second) {
		return false
	}
	c.busDue = c.tenant.messages.Spend(cost, now) - burst
	return true
}

// CountLookups adds to the tenant's keyspace hits and misses.
func (c *Connection) CountLookups(hits, misses int64) {
	if hits > 0 && c.tenant != nil {
		c.tenant.Stats.Hits.Add(hits)
	}
	if misses > 0 && c.tenant != nil {
		c.tenant.Stats.Misses.Add(misses)
	}
}

// Connections returns how many of the tenant's clients use this node, through any proxy.
func (t *Tenant) Connections() int64 { return t.connections.Load() }

// Budget paces work by giving each piece a duration. Any goroutine may use it.
type Budget struct{ spentUntil atomic.Int64 }

// Spend returns the time at which all work so far is paid for.
func (b *Budget) Spend(duration, now int64) int64 {
	for {
		before := b.spentUntil.Load()
		if until := max(before, now) + duration; b.spentUntil.CompareAndSwap(before, until) {
			return until
		}
	}
}
