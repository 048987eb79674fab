package sharing

import (
	"math"

	"clusternode/internal/observe/health"
	"clusternode/internal/tenant/catalog"
	"clusternode/metrics"
	"clusternode/slots"
)

// keys counts a tenant's keys on this node, and those with a TTL. It takes no lock.
func (t *tenants) keys(number slots.Tenant) (keys, expires int64) {
	for db := range t.env.KS.TenantDBs(number) {
		keys += int64(t.env.KS.DBSize(db))
		expires += int64(t.env.KS.Expires(db))
	}
	return keys, expires
}

// leftovers returns the numbers that have keys on this node, but no tenant.
func (t *tenants) leftovers() (unknown, removed []slots.Tenant) {
	for number := range t.env.KS.Tenants() {
		switch {
		case t.env.Tenants.Find(number) != nil || t.env.KS.TenantSize(number) == 0:
		case t.env.Tenants.Removed(number):
			removed = append(removed, number)
		default:
			unknown = append(unknown, number)
		}
	}
	return unknown, removed
}

// unprotected reports whether anybody can log in as the default user.
func (t *tenants) unprotected() bool {
	user := t.users.Default().User()
	return user.Enabled() && user.NoPass()
}

// TenantHealth takes no lock that a command may hold. The node must be in cluster mode.
func (s *Service) TenantHealth() (h health.Tenants) {
	t, v := s.tenants, s.bus.View()
	if unknown, _ := t.leftovers(); progress(v.Shared(), s.applied.Load()) == "current" {
		for _, number := range unknown {
			h.Unknown = append(h.Unknown, int(number))
		}
	}
	all := t.env.Tenants.All()
	if len(all) == 0 {
		return h
	}
	h.Unprotected = t.unprotected()
	var own slots.Set
	for _, r := range v.ShardSlots() {
		own.AddRange(r)
	}
	share := float64(own.Len()) / slots.Count
	for _, known := range all {
		d := known.Definition()
		if known.ExceededShare() {
			h.OverShare = append(h.OverShare, d.Name)
		}
		limit := d.MaxMemory
		if !d.Number.Pinned() {
			limit = int64(share * float64(limit))
		} else if !own.Has(d.Number.Slot()) {
			continue
		}
		h.Promised += min(limit, math.MaxInt64-h.Promised)
		if v.IsReplica() || !health.NearLimit(t.env.KS.TenantMemory(d.Number), limit) {
			continue
		}
		if keys, expires := t.keys(d.Number); !health.Evicts(d.Policy, keys, expires) {
			h.Full = append(h.Full, d.Name)
		}
	}
	h.LibrariesFull = health.NearLimit(catalog.LibrariesUsage(v.Shared().State))
	return h
}

// TenantMetrics returns the lines of INFO tenants, and their series. A nil source has none.
func TenantMetrics() metrics.Item[*Service] {
	series := func(kind metrics.Kind, name, field, help string) metrics.Series {
		return metrics.Series{Name: "tenant_" + name, Help: help, Kind: kind, Labels: []string{"tenant"}, Field: field}
	}
	return &metrics.Family[*Service]{Rows: (*Service).tenantRows, Series: []metrics.Series{
		series(metrics.Level, "memory_used_bytes", "used_memory", "Memory of the tenant's keys on this node."),
		series(metrics.Level, "memory_max_bytes", "maxmemory", "The tenant's memory limit over all shards; 0 if it has none."),
		series(metrics.Level, "keys", "keys", "Number of the tenant's keys on this node."),
		series(metrics.Level, "connected_clients", "clients", "Number of the tenant's clients at this node's proxy."),
		series(metrics.Count, "rejected_connections_total", "rejected_connections", "Logins that the tenant's maxclients has refused."),
		series(metrics.Count, "commands_total", "commands", "Commands of the tenant."),
		series(metrics.Count, "throttled_commands_total", "throttled_commands", "Commands that the tenant's rate limit has delayed."),
		series(metrics.Count, "evicted_keys_total", "evicted_keys", "Keys of the tenant that were evicted."),
		series(metrics.Level, "working_memory_bytes", "working_memory", "Memory that the tenant causes on this node beside its keys."),
		series(metrics.Count, "refused_commands_total", "refused_commands", "Commands, transactions and scripts for which the tenant had no memory."),
		series(metrics.Count, "evicted_clients_total", "evicted_clients", "Clients that were disconnected because the tenant exceeded its share."),
	}}
}

func (s *Service) tenantRows(yield func(*metrics.Row)) {
	if s == nil || s.tenants == nil {
		return
	}
	number := func(name string, n int64) metrics.Field { return metrics.Field{Name: name, Value: metrics.Int(n)} }
	for _, known := range s.tenants.env.Tenants.All() {
		d, stats := known.Definition(), &known.Stats
		keys, expires := s.tenants.keys(d.Number)
		yield(&metrics.Row{Name: "tenant_" + d.Name, Labels: []string{d.Name}, Fields: []metrics.Field{
			{Name: "id", Value: metrics.Text(d.ID)}, number("number", int64(d.Number)), number("slot", shownSlot(d.Number)),
			number("passwords", int64(len(d.Passwords))), number("maxmemory", d.MaxMemory), {Name: "maxmemory_policy", Value: metrics.Text(d.Policy)},
			number("maxclients", d.MaxClients), number("rate_limit", d.RateLimit),
			number("used_memory", s.tenants.env.KS.TenantMemory(d.Number)), number("keys", keys), number("expires", expires),
			number("clients", stats.Clients.Load()), number("rejected_connections", stats.Rejected.Load()),
			number("commands", stats.Commands.Load()), number("throttled_commands", stats.Throttled.Load()),
			number("keyspace_hits", stats.Hits.Load()), number("keyspace_misses", stats.Misses.Load()),
			number("expired_keys", stats.Expired.Load()), number("evicted_keys", stats.Evicted.Load()),
			number("working_memory", known.WorkingMemory()), number("refused_commands", stats.Refused.Load()), number("evicted_clients", stats.EvictedClients.Load()),
		}})
	}
}

// shownSlot is -1 for a sharded tenant.
func shownSlot(number slots.Tenant) int64 {
	if !number.Pinned() {
		return -1
	}
	return int64(number.Slot())
}
