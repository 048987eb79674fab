package server

import (
	"cmp"

	"clusternode/internal/access/acl"
	"clusternode/pubsub"
)

// subscriptions is what other goroutines know of a subscriber. It is replaced, and never changed.
type subscriptions struct {
	*hubMember
	// madeBy has the subscriptions that the connection made before it logged in as its current user.
	madeBy map[subscription]*acl.Account
}

type subscription struct {
	kind pubsub.Kind
	name string
}

func (m *subscriptions) all(yield func(subscription) bool) {
	for _, kind := range []pubsub.Kind{
		pubsub.Channel, pubsub.Pattern, pubsub.Shard, pubsub.EventChannel, pubsub.EventPattern,
	} {
		for _, name := range m.Names(kind) {
			if !yield(subscription{kind, name}) {
				return
			}
		}
	}
}

// revoked reports whether the current user, or the user who made it, may not have one of the subscriptions.
func (m *subscriptions) revoked(current *acl.Account) bool {
	if current.Restricted() == nil && len(m.madeBy) == 0 {
		return false
	}
	for s := range m.all {
		if maker := m.madeBy[s]; s.deniedTo(current) || maker != nil && s.deniedTo(maker) {
			return true
		}
	}
	return false
}

func (s subscription) deniedTo(account *acl.Account) bool {
	u := account.Restricted()
	return u != nil && (u.Deleted() || !u.MayListen(s.name, s.kind.IsPattern()))
}

// forgetEndedSubscriptions is called after an unsubscription. The current user makes any new one of the same name.
func (c *conn) forgetEndedSubscriptions() {
	m := c.member.Load()
	if m == nil || len(m.madeBy) == 0 {
		return
	}
	madeBy := map[subscription]*acl.Account{}
	for s := range m.all {
		if maker := m.madeBy[s]; maker != nil {
			madeBy[s] = maker
		}
	}
	c.member.Store(&subscriptions{m.hubMember, madeBy})
}

// keepSubscribers records who made the subscriptions of a connection that is about to become the user next.
func (c *conn) keepSubscribers(next *acl.Account) {
	m, current := c.member.Load(), c.scope.account.Load()
	if m == nil || current == next {
		return
	}
	madeBy := map[subscription]*acl.Account{}
	for s := range m.all {
		madeBy[s] = cmp.Or(m.madeBy[s], current)
	}
	c.member.Store(&subscriptions{m.hubMember, madeBy})
}
