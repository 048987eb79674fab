package server

import (
	"cmp"
	"slices"

	"clusternode/internal/access/acl"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/tenant"
	"clusternode/slots"
)

// This file has the routing and the login of tenantClient, a proxy client that has logged in as a tenant.

// routeTenant sends the subscriptions and the PUBSUB of a pinned tenant to the node that has its subscribers. While
// those move, the proxy repeats PUBSUB as a mirror, also on the former owner.
func routeTenant(w *worker, c *conn, spec *core.Spec, t *slots.Table) (string, bool) {
	needsSubscribers := spec.Is(core.PubSub) && (spec.Listens() || spec.Parent() != nil && !c.Has(core.ClientMirrors))
	if needsSubscribers && len(w.cx.Keys) == 0 && c.Tenant().Pinned() {
		return w.routeChannelSlot(c, t, c.Tenant().Slot()), true
	}
	return routeProxied(w, c, spec, t)
}

// Admit implements isolation.Host.
func (aclHost) Admit(x *core.Ctx, account *acl.Account) (problem string) {
	c := connOf(x)
	s, t, direct := c.s, account.Tenant(), c.proxy.pipe != nil && c.proxy.pipe.from.Proxy
	var crowding *tenant.Tenant
	if direct && t != c.scope.quota.Tenant() {
		const linksPerNode = 2
		connections := s.counters.Clients.Load() + linksPerNode*int64(s.bus.node.View().KnownNodes()-1)
		crowding = s.env.Tenants.Crowding(t, connections, s.lim.maxClients.Load())
	}
	if crowding == t {
		c.Flags |= core.ClientCloseAfterReply
		return tenant.ErrConnections.Error()
	}
	if !c.scope.quota.Join(t, direct) {
		return core.ErrTenantMaxClients
	}
	if crowding != nil {
		clients := slices.DeleteFunc(s.clients.byID.all(), func(o *conn) bool {
			return o.weight.tenant.Load() != crowding || !proxy.IsClientID(o.ID) || o.overflowed()
		})
		if len(clients) > 0 {
			newest := slices.MaxFunc(clients, func(a, b *conn) int { return cmp.Compare(a.ID, b.ID) })
			newest.fits(1, outlimit.Room{Limit: outlimit.Connections})
		}
	}
	c.setUser(account, true)
	return ""
}

// HasState implements isolation.Host.
func (aclHost) HasState(x *core.Ctx) bool {
	c := connOf(x)
	return c.Has(core.ClientPubSub|core.ClientMonitor) || len(c.watch.keys) > 0 || c.track.Enabled()
}
