package proxy

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/resp"
)

// requester lets a component send requests to the nodes. No batch may be in flight.
type requester interface {
	connect(node string) (*backend, error)
	ask(b *backend, asking bool, raw []byte, sink *[]byte) (refusal string, refused bool, err error)
	sendAlone(b *backend, asking bool, raw []byte) error
	receive(b *backend, sink *[]byte) (frame string, isFrame bool, err error)
	resume(b *backend) error
}

// attempt sends a request to a backend and takes the reply. It reports a refusal as receive does.
type attempt func(b *backend, asking bool) (refusal string, refused bool, err error)

// run executes a request alone.
func (s *session) run(r *request) error {
	_, err := s.runWith(r, func(b *backend, asking bool) (string, bool, error) {
		b.tracing.writing = r.writes
		return s.ask(b, asking, r.raw, s.sinkOf(r))
	})
	return err
}

// ask sends the only request in flight, and receives its reply.
func (s *session) ask(b *backend, asking bool, raw []byte, sink *[]byte) (refusal string, refused bool, err error) {
	if err := s.sendAlone(b, asking, raw); err != nil {
		return "", false, err
	}
	return s.receive(b, sink)
}

// sendAlone sends the only request in flight.
func (s *session) sendAlone(b *backend, asking bool, raw []byte) error {
	if asking {
		if _, err := s.control(b, controlAsking); err != nil {
			return err
		}
	}
	if !b.local {
		s.p.Stats.Forwarded.Add(1)
	}
	if err := s.send(b, raw); err != nil {
		return err
	}
	b.askPosition()
	return s.transmit(b)
}

const minPause, maxPause = time.Millisecond, 100 * time.Millisecond

// runWith repeats an attempt until a node executes it, and returns that backend. It follows redirects, and waits for an
// owner for twice cluster-node-timeout. After that it replies an error and returns nil.
func (s *session) runWith(r *request, try attempt) (*backend, error) {
	s.useRoutes()
	for n, refusal, again := 0, r.refusal, r.refused; ; n, again = n+1, true {
		if !passes(refusal) {
			return nil, s.giveUp(r, refusal)
		}
		asked := s.follow(r, refusal)
		if again {
			s.p.Stats.Retries.Add(1)
		}
		b, err := s.connect(cmp.Or(asked, s.locate(r)))
		if unusable, ok := errors.AsType[*unusableError](err); ok {
			if refusal, s.moved = unusable.reply, (redirect{}); unusable.final {
				return nil, s.giveUp(r, refusal)
			}
		} else if err != nil {
			return nil, err
		} else {
			var refused bool
			if refusal, refused, err = try(b, asked != ""); err != nil {
				return b, err
			}
			if !refused {
				s.writes.note(b, r)
				s.retryUntil = time.Time{}
				return b, s.writes.trace(b)
			}
			if err := s.writes.trace(b); err != nil {
				return nil, err
			}
			if err := s.resume(b); err != nil {
				return nil, err
			}
		}
		if n < 2 && isRedirect(refusal) || !passes(refusal) {
			continue
		}
		if waited, err := s.pause(n); err != nil {
			return nil, err
		} else if !waited {
			return nil, s.giveUp(r, refusal)
		}
	}
}

// retry repeats a step that needs several nodes while it returns an unusableError. If that error is final or lasts too
// long, it becomes the client's reply, and done is false.
func (s *session) retry(step func(again bool) error) (done bool, err error) {
	for attempts := 0; ; attempts++ {
		err := step(attempts > 0)
		unusable, ok := errors.AsType[*unusableError](err)
		if !ok {
			return err == nil, err
		}
		waited := false
		if !unusable.final {
			if waited, err = s.pause(attempts); err != nil {
				return false, err
			}
		}
		if !waited {
			return false, s.giveUp(&request{}, unusable.reply)
		}
	}
}

// scatter executes a command on several nodes, with the latest routes for each attempt.
func (s *session) scatter(c call, try func(call) error) error {
	s.p.Stats.Split.Add(1)
	_, err := s.retry(func(again bool) error {
		if again {
			s.p.Stats.Retries.Add(1)
		}
		s.useRoutes()
		return try(c)
	})
	return err
}

// pause waits before the next attempt. It reports false if the client has waited long enough since its last success.
func (s *session) pause(attempts int) (waited bool, err error) {
	s.now = time.Now()
	if s.retryUntil.IsZero() {
		s.retryUntil = s.now.Add(2 * s.limits.NodeTimeout)
	}
	if s.now.After(s.retryUntil) || s.p.draining.endsRetries(s.now) {
		return false, nil
	}
	return true, s.sleep(netx.Backoff(attempts, minPause, maxPause))
}

// follow takes in a refusal. For ASK it returns the ID of the node to ask.
func (s *session) follow(r *request, refusal string) (asked string) {
	words := strings.Fields(refusal)
	switch {
	case refusal == "":
	case r.target == toLocal && s.authenticated:
		r.target, r.slot = toOwner, s.defaultSlot()
	case len(words) == 3 && words[0] == "ASK":
		return words[2]
	case len(words) == 3 && words[0] == "MOVED":
		s.moved = redirect{r.slot, words[2]}
	}
	return ""
}

// passes reports whether another node or a later time may resolve a refusal. A node also refuses a whole transaction if
// it cannot start it, as for a missing permission.
func passes(refusal string) bool { return refusal == "" || core.ProxyRepeats(nil, refusal) }

func isRedirect(refusal string) bool {
	return strings.HasPrefix(refusal, "MOVED ") || strings.HasPrefix(refusal, "ASK ")
}

// giveUp replies why a request was not executed.
func (s *session) giveUp(r *request, refusal string) error {
	if s.p.Stats.Failed.Add(1); refusal == "" || isRedirect(refusal) {
		refusal = "CLUSTERDOWN The nodes do not agree on the owner of the slot"
	}
	sink := s.sinkOf(r)
	w := resp.Writer{Buf: *sink}
	w.Error(refusal)
	*sink = w.Buf
	return nil
}
