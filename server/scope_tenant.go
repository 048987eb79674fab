package server

import (
	"clusternode/command"
	"clusternode/internal/acl"
	"clusternode/internal/script/store"
	"clusternode/slots"
)

// tenantClient is a proxy client that has logged in as a tenant.
type tenantClient struct{ proxyClient }

// refusal leaves administrative commands to the tenant's permissions, because it cannot use the node's port instead.
func (k tenantClient) refusal(c *conn, spec *command.Spec, args [][]byte) string {
	administers := spec.Is(command.Admin|command.Protected) || spec == c.s.specs.migrate
	if administers && !command.ProxyAsksAllNodes(spec) && !c.Has(command.ClientSkipping) {
		return ""
	}
	return k.proxyClient.refusal(c, spec, args)
}

func (tenantClient) scripts(c *conn) *store.Replicator {
	return c.s.scripting.tenants.Replicator(&c.Client)
}

func (tenantClient) scriptBudget(c *conn) scriptBudget {
	return scriptBudget{tenant: c.s.scripting.tenants.Of(&c.Client)}
}

func (k tenantClient) busy(c *conn) <-chan struct{} { return k.scriptBudget(c).tenant.Busy() }
func (tenantClient) busyReply(*conn) string         { return errTenantBusy }

// routeKeyless sends the subscriptions and the PUBSUB of a pinned tenant to the node that has its subscribers.
func (k tenantClient) routeKeyless(w *worker, c *conn, spec *command.Spec, t *slots.Table) (string, bool) {
	needsSubscribers := spec.Is(command.PubSub) && (spec.Listens() || spec.Parent() != nil)
	if needsSubscribers && len(w.cx.Keys) == 0 && c.Tenant().Pinned() {
		return w.routeChannelSlot(c, t, c.Tenant().Slot()), true
	}
	return k.proxyClient.routeKeyless(w, c, spec, t)
}

// loggedAddr hides the address of the proxy's node from the tenant.
func (tenantClient) loggedAddr(c *conn) string {
	if client := c.proxy.identity(); client != nil {
		return client.Addr
	}
	return c.addr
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
	return c.Has(command.ClientPubSub) || len(c.watch.keys) > 0 || c.track.mode()&command.TrackingOn != 0
}
