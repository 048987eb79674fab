package proxy

import "clusternode/internal/netx/sendq"

// flush writes the replies, and queues what the client does not take. Many clients write a whole pipeline before they
// read, so only the node's output limits stop a client that does not.
func (s *session) flush() error {
	s.muted.Buf = s.muted.Buf[:0]
	b := s.out.Buf
	if len(b) == 0 {
		return nil
	}
	s.out.Buf = b[:0]
	sent := 0
	if s.sendPending(); s.pending.Len() == 0 {
		sent, _ = s.writeSocket(b)
	}
	if sent < len(b) && s.pending.Add(b[sent:]) || cap(b) >= hugeBuffer {
		s.out.Buf = nil
	}
	if s.spend(len(b)); s.pending.Len() > 0 && s.killed() {
		return errEnd
	}
	return nil
}

func (s *session) sendPending() {
	if s.pending.Len() > 0 {
		_ = s.pending.SendTo(s.writeSocket, nil)
	}
}

// writeSocket never fails. It discards the replies for a client that has gone, whose commands still run as far as they
// were read.
func (s *session) writeSocket(b []byte) (int, error) {
	if s.gone {
		return len(b), nil
	}
	n, err := s.client.Write(b)
	if s.p.Stats.BytesOut.Add(int64(n)); err != nil {
		s.gone, s.in = true, input{ended: true}
		return len(b), nil
	}
	s.active = s.active || n > 0
	return n, nil
}

// finishOutput waits until the client has taken its last replies. It may not read before it has written everything.
func (s *session) finishOutput() {
	s.doing, s.unparsed = Idle, nil
	for s.sendPending(); s.pending.Len() > 0; s.sendPending() {
		s.readAhead()
		s.in.ahead = sendq.Queue{}
		if s.report(); s.killed() {
			return
		}
		s.suspend()
	}
}
