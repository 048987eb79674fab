package proxy

import (
	"errors"
	"time"

	"clusternode/slots"
)

// target says which node executes a request.
type target uint8

const (
	toOwner target = iota // that of its slot
	toLocal               // this node, or a primary if this one refuses
)

// request is what is sent to one node, and repeated until one executes it.
type request struct {
	raw    []byte
	slot   slots.Slot
	target target
	writes bool    // WAIT must ask its backend
	result *[]byte // where the reply goes; nil: to the client

	to      *backend
	refusal string // as the node gave it; "" if it has skipped the request
	refused bool
	held    []byte // the reply, while an earlier request is repeated
}

// batch is the requests in flight, in the client's order.
type batch struct {
	requests []request
	backends []*backend // that have some
	routed   bool       // some go to the owners of slots
	writes   bool       // some are writes
}

// maxBatch bounds the requests in flight.
const maxBatch = 1024

// forward adds a request to the batch.
func (s *session) forward(r request) error {
	t := &s.batch
	// A command without keys, such as PUBLISH, may tell others of earlier writes.
	if len(t.requests) == maxBatch || r.target == toLocal && t.routed {
		if err := s.drain(); err != nil {
			return err
		}
	}
	if r.to = s.connected(&r); r.to == nil {
		if err := s.drain(); err != nil {
			return err
		}
		b, err := s.connect(s.locate(&r))
		if _, unusable := errors.AsType[*unusableError](err); unusable {
			return s.run(new(r))
		} else if err != nil {
			return err
		}
		r.to = b
	} else if s.wouldReorder(&r) {
		if err := s.drain(); err != nil {
			return err
		}
		return s.forward(r) // the routes or the backend may have changed meanwhile
	}
	if !r.to.inBatch {
		r.to.inBatch, t.backends = true, append(t.backends, r.to)
	}
	r.to.tracing.writing = r.to.tracing.writing || r.writes
	t.requests, t.routed = append(t.requests, r), t.routed || r.target == toOwner
	t.writes = t.writes || r.writes
	return s.send(r.to, r.raw)
}

// drain sends the batch and delivers its replies.
func (s *session) drain() error {
	t := &s.batch
	requests := t.requests
	if len(requests) == 0 {
		return nil
	}
	defer func() {
		clear(requests)
		clear(t.backends)
		*t = batch{requests: requests[:0], backends: t.backends[:0]}
	}()
	if err := s.transmitBatch(); err != nil {
		return err
	}
	first, forwarded := len(requests), int64(0) // the first that was refused
	for i := range requests {
		r := &requests[i]
		sink := s.sinkOf(r)
		if i > first && r.result == nil {
			sink = &r.held
		}
		var err error
		if r.refusal, r.refused, err = s.receive(r.to, sink); err != nil {
			return err
		}
		if r.refused {
			first = min(first, i)
		} else {
			s.writes.note(r.to, r)
		}
		if !r.to.local {
			forwarded++
		}
	}
	s.p.Stats.Forwarded.Add(forwarded)
	for _, b := range t.backends {
		if err := s.writes.trace(b); err != nil {
			return err
		}
	}
	return s.repeat(requests[first:])
}

// transmitBatch writes to the local backend last, so that it executes its commands while the others are on their way.
func (s *session) transmitBatch() error {
	for _, b := range s.batch.backends {
		b.askPosition()
		if b.inBatch = false; !b.local {
			if err := s.transmit(b); err != nil {
				return err
			}
		}
	}
	return s.transmit(s.local)
}

// repeat runs the refused requests one at a time, which keeps their order wherever they go, and delivers the replies
// that had to wait for them.
func (s *session) repeat(requests []request) error {
	if len(requests) == 0 {
		s.retryUntil = time.Time{}
		return nil
	}
	for i := range requests {
		if err := s.resume(requests[i].to); err != nil {
			return err
		}
	}
	for i := range requests {
		if r := &requests[i]; !r.refused {
			s.w.Raw(r.held)
		} else if err := s.run(r); err != nil {
			return err
		}
	}
	return nil
}
