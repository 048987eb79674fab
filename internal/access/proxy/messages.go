package proxy

import (
	"bytes"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/internal/sys/bufpool"
)

// listener is what makes a backend send messages at any time.
type listener struct {
	subscriptions int // of all kinds
	shardChannels int
	tracks        bool
	monitors      bool
	caching       bool // CLIENT CACHING applied to its last request
	holds         bool // its invalidations wait, because the client may not have one of its replies yet
}

// listens reports whether messages can arrive for the client.
func (s *session) listens() bool {
	return s.subs.any() || s.tracker.on() || s.monitor.on() || s.login.Redirected()
}

// takeMessage handles the message at the start of a backend's output. It reports false and takes nothing if that is
// incomplete, so that a node that stalls or fails never leaves the client with a part of one.
func (s *session) takeMessage(b *backend) (bool, error) {
	r := b.replies
	message, complete, err := r.next()
	if err != nil {
		return false, b.broke(err)
	}
	if !complete {
		return false, nil
	}
	b.replies = r
	if keys, ok := bytes.CutPrefix(message, []byte(core.ProxyInvalidation)); ok {
		s.tracker.takeInvalidation(b, keys)
	} else if line, ok := bytes.CutPrefix(message, []byte(MonitorFrame)); ok {
		s.monitor.takeLine(line)
	} else if keys, ok := bytes.CutPrefix(message, []byte(core.ProxyRedirected)); ok {
		s.writeInvalidation(keys, s.subs.any())
	} else if s.subs.overlap.take(b, message) {
		s.captured += len(message)
	} else if !s.subs.takeConfirmation(message) {
		if s.out.Proto == 2 { // the node may not have had HELLO 2 yet
			message[0] = '*'
		}
		sink := s.messageSink()
		*sink = append(bufpool.Reserve(*sink, len(message)), message...)
	}
	return true, nil
}

// receiveMessage waits for the message that a backend has begun, and handles it.
func (s *session) receiveMessage(b *backend) error {
	for {
		switch taken, err := s.takeMessage(b); {
		case err != nil:
			return err
		case taken && len(s.out.Buf) >= largeBuffer:
			return s.flush()
		case taken:
			return nil
		}
		if err := s.fill(b); err != nil {
			return err
		}
	}
}

// relayFrom handles the messages that a backend has sent before its next reply.
func (s *session) relayFrom(b *backend) {
	r := &b.replies
	for polled := false; ; {
		var taken bool
		var err error
		if r.buffered() > 0 {
			// A RESP2 subscriber has no request in flight, except on the backend that the session waits for.
			if first := r.buf[r.at]; first != '>' && (first != '*' || s.out.Proto > 2 || b.subscriptions == 0) {
				return
			}
			if taken, err = s.takeMessage(b); taken {
				continue
			}
		}
		if polled {
			s.wake() // there may be more, but the client's input comes first
			return
		}
		if err == nil {
			polled, err = b.poll()
		}
		if err != nil {
			s.loseMessages(b)
		}
		if !polled {
			return
		}
	}
}

// loseMessages takes the end of a backend.
func (s *session) loseMessages(b *backend) {
	s.monitor.lose(b)
	if b.subscriptions > 0 {
		s.subs.lose(b)
	}
	if b.tracks {
		s.tracker.lose()
		s.wake() // BCAST connects again
	}
	b.subscriptions, b.tracks = 0, false
}

// relay handles the messages of all backends but one, and the changes of the cluster. It returns an error if the client
// has missed a message. The client must not have a part of a reply.
func (s *session) relay(except *backend) error {
	if s.local != except {
		s.relayFrom(s.local)
	}
	for _, b := range s.remotes {
		if b != except && (b.subscriptions > 0 || b.tracks || b.monitors) {
			s.relayFrom(b)
		}
	}
	r := s.p.routes.Load()
	s.tracker.check(r)
	if !s.subs.any() {
		return nil
	}
	return s.subs.check(r)
}

// relayMessages is called between commands, and each time that an idle session is woken.
func (s *session) relayMessages() error {
	if !s.listens() {
		return nil
	}
	if err := s.monitor.followMembers(); err != nil {
		return &brokenError{err.Error()}
	}
	if err := s.tracker.trackPrimaries(); err != nil {
		return &brokenError{err.Error()}
	}
	if err := s.relay(nil); err != nil {
		return err
	}
	if s.subs.any() && !s.subs.displaced.IsZero() {
		if err := s.subs.followOwners(); err != nil {
			return err
		}
		s.wake() // messages may have arrived behind the last mark
	}
	s.tracker.release()
	return s.flush()
}

// relayDuring is called while a command waits for a backend, or for something else if b is nil. Unless the wait is
// long, the command gets its reply before a loss takes effect.
func (s *session) relayDuring(b *backend, long bool) error {
	if !s.listens() || s.delays || b != nil && b.replies.inReply {
		return nil
	}
	before := len(s.out.Buf)
	if err := s.relay(b); err != nil && long {
		return err
	}
	if long && s.subs.any() && s.subs.overdue() {
		return errOwnerChanged
	}
	if long {
		s.tracker.flushStale()
	}
	if s.doing == Blocked && s.tracker.missesBroadcasts(s.p.routes.Load()) { // it cannot connect before its command returns
		return &brokenError{"it is blocked, and does not track a primary"}
	}
	if !long && len(s.out.Buf) == before {
		return nil
	}
	return s.flush()
}

func (s *session) redirectInvalidation(node string, target int64, keys []byte) {
	s.p.o.Host.Redirect(node, s.tenant(), s.login.Identity().ID, target, keys)
}

// obstructs reports whether a reply of b would have to wait for another backend, with messages behind it.
func (t *batch) obstructs(b *backend) bool {
	return b.subscriptions > 0 && slices.ContainsFunc(t.backends, func(o *backend) bool { return o != b })
}

// nextEpoch returns the epoch of the routes that follow r.
func (r *routes) nextEpoch(next *routes) uint64 {
	for owned, owner := range next.view.Table.Owned() {
		id := next.view.Table.Node(owner).ID
		if next.view.Failed(id) && !r.view.Failed(id) {
			return r.epoch + 1
		}
		if next.view.Table == r.view.Table {
			continue
		}
		for slot := owned.First; slot <= owned.Last; slot++ {
			if r.owner(slot) != id {
				return r.epoch + 1
			}
		}
	}
	return r.epoch
}
