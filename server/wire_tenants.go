package server

import (
	"time"

	"clusternode/command"
	"clusternode/internal/acl"
)

// Admit implements isolation.Host.
func (aclHost) Admit(x *command.Ctx, account *acl.Account) bool {
	c := connOf(x)
	if !c.proxy.tenant.Join(account.Tenant(), c.proxy.pipe != nil && c.proxy.pipe.from.Proxy) {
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

// postAfter sends a message to the owner of a connection later.
func postAfter(delay time.Duration, to connOwner, m message) {
	time.AfterFunc(delay, func() { to.post(m) })
}
