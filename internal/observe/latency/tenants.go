package latency

import (
	"sync"

	"clusternode/internal/command/core"
	"clusternode/slots"
)

// tenantLogs are the slow logs of the tenants. Their entries are also in the node's log.
type tenantLogs struct {
	mu   sync.Mutex
	logs map[slots.Tenant]*slowlog
}

// slowlogOf returns the log that a client sees.
func (t *Tracker) slowlogOf(c *core.Client) *slowlog {
	if !c.Has(core.ClientTenant) {
		return &t.slowlog
	}
	t.tenants.mu.Lock()
	defer t.tenants.mu.Unlock()
	if t.tenants.logs == nil {
		t.tenants.logs = map[slots.Tenant]*slowlog{}
	}
	l := t.tenants.logs[c.Tenant()]
	if l == nil {
		l = new(slowlog)
		t.tenants.logs[c.Tenant()] = l
	}
	l.maxLen.Store(t.slowlog.maxLen.Load())
	return l
}

// FollowTenants drops the log of each tenant that is removed.
func (t *Tracker) FollowTenants(env *core.Env) {
	env.Tenants.Watch(func() {
		t.tenants.mu.Lock()
		defer t.tenants.mu.Unlock()
		for number := range t.tenants.logs {
			if env.Tenants.Find(number) == nil {
				delete(t.tenants.logs, number)
			}
		}
	})
}
