package proxy

import (
	"slices"
	"time"

	"clusternode/internal/netx/sendq"
	"clusternode/internal/sys/bufpool"
)

// Buffers start small, grow while reads fill them, and are dropped when their client is idle.
const (
	smallBuffer = 512
	largeBuffer = 64 << 10
	hugeBuffer  = 1 << 20 // is neither copied on the event loop nor kept

	shrinkAfter = time.Second
)

// These have the same values as on the ordinary port.
const (
	// trustFactor bounds a query buffer by the bytes that have arrived, whatever length is announced.
	trustFactor = 256
	// waitingInput is how much is read from a client whose command waits, unless that is a blocking command.
	waitingInput = 1 << 20
)

// input is what the session knows of its client's input, beyond the commands that it is executing.
type input struct {
	ahead sendq.Queue // was read while a command waited
	ended bool        // nothing follows ahead
}

// read waits for more input, and passes messages on meanwhile.
func (s *session) read() error {
	s.doing = Idle
	s.spend(0)
	for idleSince, wait := s.now, shrinkAfter; ; {
		if err := s.relayMessages(); err != nil {
			return err
		}
		if err := s.reviewBackends(); err != nil {
			return err
		}
		if n := s.readClient(); n > 0 {
			s.turn += n
			s.limits, s.doing = s.p.o.Host.Limits(), Busy
			return nil
		}
		if s.in.ended {
			return errEnd
		}
		if wait != forever && s.now.Sub(idleSince) >= shrinkAfter {
			s.shrink()
			wait = forever
		}
		if err := s.await(wait); err != nil {
			return err
		}
	}
}

// readClient appends to unparsed, and returns how many bytes.
func (s *session) readClient() (n int) {
	have := len(s.unparsed)
	if have == cap(s.unparsed) {
		s.growInput()
	}
	room := s.unparsed[have:min(cap(s.unparsed), max(have+largeBuffer, s.parser.Need()))]
	if s.in.ahead.Len() > 0 {
		n = copy(room, s.in.ahead.First())
		s.in.ahead.Drop(n)
	} else {
		n = s.readSocket(room)
	}
	s.unparsed = s.unparsed[:have+n]
	if n == len(room) && cap(s.unparsed) < largeBuffer {
		s.unparsed = slices.Grow(s.unparsed, 3*cap(s.unparsed))
	}
	return n
}

func (s *session) readSocket(b []byte) int {
	if s.in.ended {
		return 0
	}
	n, err := s.client.Read(b)
	if n > 0 {
		s.p.Stats.BytesIn.Add(int64(n))
		s.active = true
	}
	s.in.ended = err != nil
	return n
}

// growInput makes room for the rest of the open argument, if its length is credible.
func (s *session) growInput() {
	have := len(s.unparsed)
	size := max(smallBuffer, 2*have)
	if need := s.parser.Need(); need > size && need/trustFactor <= have {
		size = need + smallBuffer
	}
	if size < hugeBuffer {
		s.unparsed = bufpool.Move(s.unparsed, size)
	} else {
		s.offload(func() { s.unparsed = bufpool.Move(s.unparsed, size) })
	}
}

// keepInput replaces unparsed with its rest.
func (s *session) keepInput(rest []byte) {
	switch old := s.unparsed; {
	case len(rest) == len(old):
	case cap(old) >= hugeBuffer:
		s.unparsed, s.args = slices.Clone(rest), nil
		bufpool.Put(old)
	default:
		s.unparsed = old[:copy(old, rest)]
	}
}

// watchInput notices a client that leaves while its command waits. Its nodes then drop a paused or blocked command, but
// still execute the others, as Redis does for a client that has only closed its side.
func (s *session) watchInput() {
	if s.doing == Blocked || s.client.Abandoned() {
		s.readAhead()
	}
	if !s.in.ended {
		return
	}
	s.local.abandon()
	for _, b := range s.remotes {
		if !b.legacy {
			b.abandon()
		}
	}
}

// readAhead looks for the end of the input, which is visible only after all that the client has sent.
func (s *session) readAhead() {
	buf := linkBuffers.Get().(*[largeBuffer]byte)
	defer linkBuffers.Put(buf)
	for total := 0; !s.in.ended && (s.doing == Blocked || s.in.ahead.Len() < waitingInput); {
		n := s.readSocket(buf[:])
		if n == 0 {
			return
		}
		s.in.ahead.AddCopy(buf[:n])
		if total += n; total >= turnBytes {
			s.wake()
			return
		}
	}
}

// shrink drops the buffers of an idle client.
func (s *session) shrink() {
	if cap(s.unparsed) > max(smallBuffer, 2*len(s.unparsed)) && len(s.unparsed) < hugeBuffer {
		s.unparsed = slices.Clone(s.unparsed)
	}
	s.args, s.keys, s.byNode, s.batch, s.out.Buf, s.muted.Buf = nil, nil, nil, batch{}, nil, nil
	s.local.shrink()
	for _, b := range s.remotes {
		b.shrink()
	}
}
