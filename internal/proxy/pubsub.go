package proxy

import (
	"bytes"
	"errors"

	"clusternode/slots"
)

// home is the backend that may send messages at any time. In a sharded database that is the local one, because PUBLISH
// reaches all nodes. In a pinned one it is the owner, which also has the keyspace notifications and invalidations.
type home struct {
	backend       *backend // nil: the client neither subscribes nor tracks
	subscriptions int
	tracks        bool

	pinned bool
	slot   slots.Slot // of the database, if it is pinned
}

var errHomeMoved = &brokenError{"its database has moved to another node, which lacks its subscriptions and tracked keys"}

// excludes reports whether a request would go to the new owner of the home's database.
func (h *home) excludes(b *backend, r *request) bool {
	return h.pinned && r.target == toOwner && r.slot == h.slot && b != h.backend
}

// settle records the state after a command that b has executed.
func (s *session) settle(b *backend, subscriptions int, tracks bool) {
	h := &s.home
	switch {
	case subscriptions == 0 && !tracks:
		*h = home{}
		return
	case h.backend == nil:
		h.backend, h.pinned, h.slot = b, s.pinned(s.state.db), s.defaultSlot()
	}
	h.subscriptions, h.tracks = subscriptions, tracks
}

// atHome makes an attempt on the home, or on the backend that would become it.
func (s *session) atHome(try attempt) error {
	if s.home.backend == nil {
		r := request{target: toLocal}
		if s.pinned(s.state.db) {
			r = request{slot: s.defaultSlot()}
		}
		_, err := s.runWith(&r, try)
		return err
	}
	if err := s.updateHome(); err != nil {
		return err
	}
	refusal, refused, err := try(s.home.backend, false)
	if refused {
		return &brokenError{"the node with its subscriptions has replied " + refusal}
	}
	return err
}

// subscribe executes a command whose replies cannot be counted, or told from messages.
func (s *session) subscribe(c call) error {
	return s.atHome(func(b *backend, _ bool) (string, bool, error) {
		if err := s.send(b, c.raw); err != nil {
			return "", false, err
		}
		m, err := s.control(b, controlMark)
		if err == nil && !m.refused {
			s.settle(b, m.subscriptions, s.home.tracks)
		}
		return m.refusal, m.refused, err
	})
}

// track is CLIENT TRACKING.
func (s *session) track(c call) error {
	if h := &s.home; h.backend != nil && turnsOn(c.args) && s.pinned(s.state.db) && (!h.pinned || h.slot != s.defaultSlot()) {
		return s.refuse(c, "ERR A proxy client cannot track keys while it has subscriptions from another database")
	}
	return s.atHome(func(b *backend, _ bool) (refusal string, refused bool, err error) {
		var reply []byte
		if err = s.sendAlone(b, false, c.raw); err == nil {
			refusal, refused, err = s.receive(b, &reply)
		}
		if s.w.Raw(reply); bytes.HasPrefix(reply, []byte("+")) {
			s.settle(b, s.home.subscriptions, turnsOn(c.args))
		}
		return refusal, refused, err
	})
}

func turnsOn(tracking [][]byte) bool { return bytes.EqualFold(tracking[2], []byte("on")) }

// relayMessages is called each time that an idle session is woken.
func (s *session) relayMessages() error {
	if s.home.backend == nil {
		return nil
	}
	s.useRoutes()
	return errors.Join(s.relayWaiting(), s.checkHome())
}

// checkHome ends the session if the home's database has another owner.
func (s *session) checkHome() error {
	if h := &s.home; h.pinned {
		if owner := s.locate(&request{slot: h.slot}); owner != "" && s.find(owner) != h.backend {
			return errHomeMoved
		}
	}
	return nil
}

// relayWaiting passes on the messages that have arrived. The home must have no request in flight.
func (s *session) relayWaiting() error {
	b := s.home.backend
	if b == nil {
		return nil
	}
	if got, err := b.poll(); err != nil {
		return err
	} else if got {
		s.wake() // there may be more, but the client's input comes first
	}
	for b.replies.buffered() > 0 {
		if err := s.copyReply(b, &s.out.Buf); err != nil {
			return err
		}
	}
	return s.flush()
}

// relayPushes passes on RESP3 messages while the session waits for another backend. The home may have requests in flight.
func (s *session) relayPushes() error {
	b := s.home.backend
	if b == nil {
		return nil
	}
	for r := &b.replies; ; {
		if r.buffered() == 0 {
			_, _ = b.poll() // the next read finds a closed link
		}
		if r.buffered() == 0 || r.buf[r.at] != '>' {
			return s.flush()
		}
		if err := s.copyReply(b, &s.out.Buf); err != nil {
			return err
		}
	}
}

// updateHome gives a remote home the client's state at once, because the format of its messages depends on that.
func (s *session) updateHome() error {
	if b := s.home.backend; b != nil && !b.local {
		if err := s.replay(b); err != nil {
			return &brokenError{err.Error()}
		}
	}
	return nil
}
