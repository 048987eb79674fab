package proxy

import (
	"slices"

	"clusternode/internal/netx/sendq"
	"clusternode/internal/sys/bufpool"
	"clusternode/internal/sys/osproc"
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
	ahead  sendq.Queue // was read while a command waited
	ended  bool        // nothing follows ahead
	cut    bool        // the proxy has ended the input, because it drains
	size   readSize
	growth int // bytes by which the query buffer is about to grow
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
		if s.p.draining.on() {
			return errEnd
		}
		if n := s.readClient(); n > 0 {
			s.turn += n
			s.limits, s.doing = s.p.o.Host.Limits(), Busy
			return nil
		}
		if s.in.ended {
			return errEnd
		}
		s.releaseBuffers()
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
	s.unparsed = s.in.size.fit(s.unparsed)
	shortRead := cap(s.unparsed) == largeBuffer && have > largeBuffer/4
	if have == cap(s.unparsed) || shortRead {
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
	if n == len(room) {
		s.in.size.note(s.unparsed)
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
	size := 2 * cap(s.unparsed)
	if need := s.parser.Need(); need > size && need/trustFactor <= have {
		size = need + smallBuffer
	}
	if size < hugeBuffer {
		s.unparsed = bufpool.Reserve(s.unparsed, size-have)
	} else {
		s.in.growth = min(size-cap(s.unparsed), residentSpare)
		s.allocate(func() { s.unparsed = bufpool.Transfer(s.unparsed, size) })
		s.in.growth = 0
	}
}

// allocate offloads a large allocation that the session's usage already includes. It reports that usage first, so that
// other sessions are not admitted for the same room.
func (s *session) allocate(f func()) {
	s.report()
	waits := s.env.Tenants.Find(s.tenant()).AwaitsCollection()
	s.offload(func() {
		if waits {
			osproc.AwaitCollection()
		}
		f()
	})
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
	// Earlier replies go first, because the end of a command on the local backend closes the client at once.
	awaitsKeys := s.doing == Blocked && s.p.kinds[s.lastCommand.ID()] == blocking
	if awaitsKeys && s.p.draining.on() && s.pending.Len() == 0 && !s.in.ended {
		s.in = input{ended: true, cut: true}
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
	buf := bufpool.Get(largeBuffer)[:largeBuffer]
	defer bufpool.Put(buf)
	for total := 0; !s.in.ended && (s.doing == Blocked || s.in.ahead.Len() < waitingInput); {
		n := s.readSocket(buf)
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
