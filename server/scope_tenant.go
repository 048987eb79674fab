package server

import (
	"clusternode/command"
	"clusternode/internal/acl"
	"clusternode/slots"
)

// This file has the routing and the login of tenantClient, a proxy client that has logged in as a tenant.

// routeTenant sends the subscriptions and the PUBSUB of a pinned tenant to the node that has its subscribers.
func routeTenant(w *worker, c *conn, spec *command.Spec, t *slots.Table) (string, bool) {
	needsSubscribers := spec.Is(command.PubSub) && (spec.Listens() || spec.Parent() != nil)
	if needsSubscribers && len(w.cx.Keys) == 0 && c.Tenant().Pinned() {
		return w.routeChannelSlot(c, t, c.Tenant().Slot()), true
	}
	return routeProxied(w, c, spec, t)
}

// Admit implements isolation.Host.
func (aclHost) Admit(x *command.Ctx, account *acl.Account) bool {
	c := connOf(x)
	if !c.scope.quota.Join(account.Tenant(), c.proxy.pipe != nil && c.proxy.pipe.from.Proxy) {
		return false
	}
	c.setUser(account, true)
	return true
}

// HasState implements isolation.Host.
func (aclHost) HasState(x *command.Ctx) bool {
	c := connOf(x)
	return c.Has(command.ClientPubSub|command.ClientMonitor) || len(c.watch.keys) > 0 || c.track.mode()&command.TrackingOn != 0
}
