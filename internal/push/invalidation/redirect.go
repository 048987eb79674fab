package invalidation

import (
	"bytes"
	"iter"

	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
	"clusternode/resp"
	"clusternode/slots"
)

// Redirect returns the ID of the client that gets the connection's invalidations. That is 0 for the connection
// itself, and -1 if tracking is off.
func (t *State) Redirect() int64 {
	if !t.Enabled() {
		return -1
	}
	return t.redirect.Load()
}

// SetRemoteTarget records that a proxy client of another node redirects its invalidations to the connection. They
// arrive over the cluster bus. Any goroutine may call it.
func (t *State) SetRemoteTarget() { t.remoteTarget.Store(true) }

// RemoteTarget reports whether SetRemoteTarget has been called.
func (t *State) RemoteTarget() bool { return t.remoteTarget.Load() }

// breakRedirect records that the target has gone. It returns the push that says so, or nil for RESP2.
func (t *State) breakRedirect(targetID int64, version int) []byte {
	t.mode.Or(uint32(clientcmd.TrackingBroken))
	if version < 3 {
		return nil
	}
	w := resp.Writer{Proto: 3}
	w.Push(2)
	w.BulkString("tracking-redir-broken")
	w.Int(targetID)
	return w.Buf
}

// findTarget returns the connection with a client ID and its owner, if it is open and belongs to the tenant.
func (s *Service[C, O]) findTarget(id int64, tenant slots.Tenant) (target C, owner O, found bool) {
	var none C
	target = s.host.Find(id)
	if target == none {
		return none, owner, false
	}
	d := s.host.Describe(target)
	return target, d.Owner, d.Tenant == tenant
}

// redirected returns the push that gives target the body of another client's invalidation.
func (s *Service[C, O]) redirected(target C, tenant slots.Tenant, body []byte) iter.Seq2[C, []byte] {
	return func(yield func(C, []byte) bool) {
		d := s.host.Describe(target)
		if d.Tenant != tenant { // it has logged in again meanwhile
			return
		}
		var head string
		switch version, subscribed := s.host.Protocol(target); {
		case s.host.RedirectsToProxy(target): // its subscriptions may be on another node
			head = core.ProxyRedirected
		case version > 2:
			head = invalidatePush
		case subscribed:
			head = invalidateMessage
		default:
			return
		}
		shown := body
		if isNull := !bytes.HasPrefix(body, []byte("*")); !isNull && !mayReadAll(d.Reader, body) {
			version := 3
			if head == invalidateMessage {
				version = 2
			}
			shown = flushNotice(nil).body(version)
		}
		yield(target, append([]byte(head), shown...))
	}
}

// Forward gives the target of a proxy client's REDIRECT an invalidation. keys is a RESP3 array or null, and must not
// change afterwards. Any goroutine may call it.
func (s *Service[C, O]) Forward(target C, tenant slots.Tenant, keys []byte) {
	s.host.Post(s.host.Describe(target).Owner, s.redirected(target, tenant, keys), Direct)
}

// TargetGone tells a connection that the client targetID has gone, if it still redirects to that client. Any goroutine
// may call it.
func (s *Service[C, O]) TargetGone(c C, targetID int64) {
	d := s.host.Describe(c)
	s.host.Post(d.Owner, func(yield func(C, []byte) bool) {
		if d.State.Redirect() != targetID {
			return
		}
		version, _ := s.host.Protocol(c)
		if push := d.State.breakRedirect(targetID, version); push != nil {
			yield(c, push)
		}
	}, Direct)
}
