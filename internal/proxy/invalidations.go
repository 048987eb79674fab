package proxy

import (
	"clusternode/command"
	"clusternode/resp"
	"clusternode/slots"
)

// A backend sends an invalidation after the value that it invalidates. The session keeps that order when it delays the
// value, as for a split MGET or behind a repeated request.

const invalidationChannel = "__redis__:invalidate"

// maxHeld bounds the bytes of the invalidations that wait. Beyond it, everything is invalidated instead.
const maxHeld = 1 << 20

// takeInvalidation takes the keys of a backend's invalidation.
func (s *session) takeInvalidation(b *backend, keys []byte) {
	switch t := &s.tracker; {
	case !t.on() && !s.subs.delays: // a transaction may have turned it on
	case !b.holds:
		s.invalidate(keys)
	case len(t.held)+len(keys) > maxHeld:
		t.stale = true
	default:
		t.held = append(t.held, keys...)
	}
}

// releaseInvalidations sends those that have waited. The client must have all replies so far.
func (s *session) releaseInvalidations() {
	t := &s.tracker
	for r := (replyReader{buf: t.held}); r.buffered() > 0; {
		keys, _, _ := r.next() // it has been parsed before
		s.invalidate(keys)
	}
	if t.stale {
		s.invalidateAll()
	}
	t.stale, t.flushed, t.held = false, false, nil
	s.local.holds = false
	for _, b := range s.remotes {
		b.holds = false
	}
}

// lose notes that invalidations may be missing.
func (t *tracker) lose() { t.stale, t.flushed = t.on(), false }

func (s *session) invalidateAll() { s.invalidate([]byte(command.ProxyAllKeys)) }

func (s *session) invalidate(keys []byte) {
	if t := &s.tracker; t.Redirect != 0 {
		s.p.o.Host.Redirect(t.node, slots.TenantOf(s.state.db), s.login.Identity().ID, t.Redirect, keys)
	} else if s.out.Proto > 2 {
		s.writeInvalidation(keys)
	}
}

// writeInvalidation gives the client an invalidation, if it can receive one.
func (s *session) writeInvalidation(keys []byte) {
	sink := s.messageSink()
	w := resp.Writer{Proto: s.out.Proto, Buf: *sink}
	switch {
	case w.Proto > 2:
		w.Buf = append(w.Buf, command.ProxyInvalidation...)
	case s.subs.any():
		w.Array(3)
		w.BulkString("message")
		w.BulkString(invalidationChannel)
	default:
		return
	}
	if keys[0] == '*' {
		w.Raw(keys)
	} else {
		w.Null()
	}
	*sink = w.Buf
}
