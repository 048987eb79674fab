package server

import (
	"maps"
	"slices"

	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/pubsub"
)

// superuser is the account of the primary's stream and of the AOF.
var superuser acl.Account

// aclHost implements acl.Host and sharing.UsersHost.
type aclHost struct{ s *Server }

func (h aclHost) Resolve(args [][]byte) *core.Spec { return h.s.lookUp(args) }
func (h aclHost) DisconnectRevoked(x *core.Ctx)    { h.s.disconnectRevoked(connOf(x)) }

func (h aclHost) UsersChanged()              { h.s.disconnectRevoked(nil) }
func (h aclHost) Spare(x *core.Ctx, on bool) { connOf(x).changesUsers.Store(on) }

// disconnectRevoked closes the connections of deleted users, and those with a subscription that
// their user may not have any more. self, which changed the users, gets its reply first.
func (s *Server) disconnectRevoked(self *conn) {
	for _, c := range s.clients.byID.all() {
		switch {
		case !c.revoked() || c.changesUsers.Load():
		case c == self:
			c.Flags |= core.ClientCloseAfterReply
		default:
			s.kill(c)
		}
	}
}

// revoked reports whether the connection has to be closed. Any goroutine may call it.
func (c *conn) revoked() bool {
	account, m := c.scope.account.Load(), c.member.Load()
	u := account.Restricted()
	return u != nil && u.Deleted() || m != nil && m.revoked(account)
}

// confirmSubscriptions closes a client that lost a channel between the check of its command and
// the subscription: disconnectRevoked may have looked too early.
func (c *conn) confirmSubscriptions(kind pubsub.Kind, names [][]byte) {
	u := c.scope.restricted()
	if u != nil && slices.ContainsFunc(names, func(name []byte) bool { return !u.MayListen(string(name), kind.IsPattern()) }) {
		c.s.hub.UnsubscribeAll(&c.subs, &c.Client)
		c.Flags |= core.ClientCloseAfterReply
	}
}

// all returns the open connections.
func (t *clientIDs) all() []*conn {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return slices.Collect(maps.Values(t.m))
}
