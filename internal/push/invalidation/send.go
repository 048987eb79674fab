package invalidation

import (
	"iter"
	"math"
	"slices"

	clientcmd "clusternode/internal/command/client"
	"clusternode/resp"
	"clusternode/tracking"
)

// noticeKind says what a notice invalidates.
type noticeKind uint8

const (
	ofKey    noticeKind = iota // one key; clients that have switched to BCAST do not get it
	ofPrefix                   // the changed keys of a prefix
	ofFlush                    // all keys
)

// notice is one invalidation message with its recipients. It is immutable once it is posted, because several owners
// read it. Each owner decides whether and how its clients get it.
type notice struct {
	to      []tracking.Client
	kind    noticeKind
	by      *State // the client that changed the key, or nil
	current *State // the client whose command was running, which gets the message with its reply
	push    []byte // the message in RESP3: invalidatePush, and then an array of keys or null
}

// An invalidation begins with invalidatePush in RESP3, and with invalidateMessage for a subscriber in RESP2.
const (
	invalidatePush    = ">2\r\n$10\r\ninvalidate\r\n"
	invalidateMessage = "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n"
)

// keyNotice returns the notice that a key has changed.
func keyNotice(key []byte, to []tracking.Client, by *State) *notice {
	w := pushWriter(len(key))
	w.Array(1)
	w.Bulk(key)
	return &notice{to: to, by: by, push: w.Buf}
}

// flushNotice returns the notice that all keys are gone.
func flushNotice(to []tracking.Client) *notice {
	w := pushWriter(0)
	w.Null()
	return &notice{to: to, kind: ofFlush, push: w.Buf}
}

// pushWriter returns a writer that contains invalidatePush, and has room for size bytes of keys.
func pushWriter(size int) resp.Writer {
	w := resp.Writer{Proto: 3, Buf: make([]byte, 0, len(invalidatePush)+size+32)}
	w.Buf = append(w.Buf, invalidatePush...)
	return w
}

// body returns the array of keys, or for a flush the null of the tracking client's RESP version.
func (n *notice) body(version int) []byte {
	if n.kind == ofFlush && version < 3 {
		w := resp.Writer{Proto: version}
		w.Null()
		return w.Buf
	}
	return n.push[len(invalidatePush):]
}

// mayReadAll reports whether a reader, which may be nil, may get the body of an invalidation. If not, it must be told
// to drop all keys instead, because it may have cached them.
func mayReadAll(r Reader, body []byte) bool {
	if r == nil {
		return true
	}
	limits := resp.AuthenticatedLimits(math.MaxInt32)
	keys, n, err := new(resp.Parser).Next(body, nil, &limits) // an array of keys has the form of a request
	complete := err == nil && n == len(body) && len(keys) > 0 && body[0] == '*'
	return complete && !slices.ContainsFunc(keys, func(key []byte) bool { return !r.MayReadAnywhere(key) })
}

// send posts a notice to the owners of its clients. w is nil for housekeeping. The caller may hold slot locks.
func (s *Service[C, O]) send(w Worker[C, O], n *notice) {
	var version int
	if w != nil {
		n.current, version = w.Current()
	}
	var loops loopSet
	for _, id := range n.to {
		t := s.clients.find(id)
		switch {
		case t == nil:
		case t.state == n.current:
			s.deliverToCurrent(w, t, version, n)
		case t.loop >= 0:
			loops.add(t.loop)
		default:
			s.post(w, s.host.Describe(t.conn).Owner, n, func(yield func(C, []byte) bool) {
				s.deliverOnOwner(t, n, yield)
			})
		}
	}
	for i := range loops.each {
		s.post(w, s.host.Loop(i), n, func(yield func(C, []byte) bool) {
			for _, id := range n.to {
				if t := s.clients.find(id); t != nil && t.loop == i && t.state != n.current {
					s.deliverOnOwner(t, n, yield)
				}
			}
		})
	}
}

// loopSet is a set of the indexes of event loops.
type loopSet [4]uint64

func (l *loopSet) add(i int) { l[i/64] |= 1 << (i % 64) }

func (l *loopSet) each(yield func(int) bool) {
	for i := range 64 * len(l) {
		if l[i/64]>>(i%64)&1 != 0 && !yield(i) {
			return
		}
	}
}

// post sends the pushes of a notice to an owner. w is nil for housekeeping.
func (s *Service[C, O]) post(w Worker[C, O], owner O, n *notice, pushes iter.Seq2[C, []byte]) {
	order := BehindMessages
	if n.kind == ofPrefix { // the round has ended, so its messages are in the mailbox already
		order = Direct
	}
	if w != nil {
		w.Post(owner, pushes, order)
	} else {
		s.host.Post(owner, pushes, order)
	}
}

// deliverToCurrent gives a notice to the client whose command is running.
func (s *Service[C, O]) deliverToCurrent(w Worker[C, O], t *tracker[C], version int, n *notice) {
	if t.state == n.by && t.state.Mode()&clientcmd.TrackingNoLoop != 0 {
		return
	}
	switch r := s.route(t, version, n); {
	case r.push != nil:
		w.PushAfterReply(r.push)
	case r.redirected != nil:
		s.post(w, r.owner, n, r.redirected)
	}
}

// deliverOnOwner gives a notice to any other client. That client's owner calls it.
func (s *Service[C, O]) deliverOnOwner(t *tracker[C], n *notice, yield func(C, []byte) bool) {
	version, _ := s.host.Protocol(t.conn)
	if version == 0 { // it is closed
		return
	}
	switch r := s.route(t, version, n); {
	case r.push != nil:
		yield(t.conn, r.push)
	case r.redirected == nil:
	case r.owner == s.host.Describe(t.conn).Owner:
		r.redirected(yield)
	default:
		s.host.Post(r.owner, r.redirected, Direct)
	}
}

// routing says how a tracking client gets a notice. The zero value means not at all.
type routing[C, O any] struct {
	push       []byte               // for the client itself
	redirected iter.Seq2[C, []byte] // for the target of its REDIRECT
	owner      O                    // of that target
}

// route decides how a client with a RESP version gets a notice. The cases follow sendTrackingMessage of Redis 7.2.
func (s *Service[C, O]) route(t *tracker[C], version int, n *notice) (r routing[C, O]) {
	mode := t.state.Mode()
	switchedToBcast := n.kind == ofKey && mode&clientcmd.TrackingBcast != 0
	if mode&clientcmd.TrackingOn == 0 || switchedToBcast {
		return r
	}
	client := s.host.Describe(t.conn)
	if n.kind != ofFlush && !mayReadAll(client.Reader, n.body(3)) { // its user or its permissions have changed
		n = flushNotice(nil)
	}
	if t.state.relayed.Load() {
		if !s.host.Replica() { // the proxy learns of the change from the primary
			r.push = n.push
		}
		return r
	}
	targetID := t.state.redirect.Load()
	if targetID == 0 {
		if version > 2 {
			r.push = n.push
		}
		return r
	}
	tenant := client.Tenant
	target, owner, found := s.findTarget(targetID, tenant)
	if !found {
		r.push = t.state.breakRedirect(targetID, version)
		return r
	}
	return routing[C, O]{redirected: s.redirected(target, tenant, n.body(version)), owner: owner}
}
