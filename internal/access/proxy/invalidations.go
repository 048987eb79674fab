package proxy

import "clusternode/internal/command/core"

// A backend sends an invalidation after the value that it invalidates. The session keeps that order when it delays the
// value, as for a split MGET or behind a repeated request.

const invalidationChannel = "__redis__:invalidate"

// maxHeld bounds the bytes of the invalidations that wait. Beyond it, everything is invalidated instead.
const maxHeld = 1 << 20

// takeInvalidation delivers the keys that a backend has invalidated, or holds them until release.
func (t *tracker) takeInvalidation(b *backend, keys []byte) {
	switch {
	case !t.on() && !t.output.delays: // a transaction may have turned it on
	case !b.holds:
		t.invalidate(keys)
	case len(t.held)+len(keys) > maxHeld:
		t.stale = true
	default:
		t.held = append(t.held, keys...)
	}
}

// release sends the invalidations that were held. The client must have all replies so far.
func (t *tracker) release() {
	for r := (replyReader{buf: t.held}); r.buffered() > 0; {
		keys, _, _ := r.next() // it has been parsed before
		t.invalidate(keys)
	}
	if t.stale {
		t.invalidateAll()
	}
	t.stale, t.flushed, t.held = false, false, nil
	t.router.local.holds = false
	for _, b := range t.router.remotes {
		b.holds = false
	}
}

// lose notes that invalidations may be missing.
func (t *tracker) lose() { t.stale, t.flushed = t.on(), false }

// check marks the client's cache as stale if a slot has a new owner, or its owner has failed.
func (t *tracker) check(r *routes) {
	if t.epoch != r.epoch {
		t.epoch = r.epoch
		t.lose()
	}
}

// flushStale invalidates a stale cache without waiting for the replies in flight.
func (t *tracker) flushStale() {
	if t.stale && !t.flushed {
		t.flushed = true
		t.invalidateAll()
	}
}

func (t *tracker) invalidateAll() { t.invalidate([]byte(core.ProxyAllKeys)) }

func (t *tracker) invalidate(keys []byte) {
	if t.Redirect != 0 {
		t.host.redirectInvalidation(t.node, t.Redirect, keys)
	} else {
		t.output.writeInvalidation(keys, false)
	}
}
