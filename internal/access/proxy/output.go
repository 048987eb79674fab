package proxy

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/sys/bufpool"
	"clusternode/resp"
)

// output collects a client's replies and messages until the session flushes them.
type output struct {
	out, muted        resp.Writer
	w                 *resp.Writer // out, or muted while CLIENT REPLY suppresses replies
	repliesOff, skips bool

	delays   bool // output collects in delayed until all nodes have confirmed a change of subscriptions
	delayed  []byte
	captured int // bytes of other replies that the client cannot have yet
}

func (o *output) setProtocol(version int) { o.out.Proto, o.muted.Proto = version, version }

// setReplyMode is CLIENT REPLY. The nodes always reply, and the proxy drops what the client does not want.
func (o *output) setReplyMode(mode []byte) {
	switch string(bytes.ToLower(mode)) {
	case "on":
		o.repliesOff = false
		o.out.OK()
	case "off":
		o.repliesOff = true
	case "skip":
		o.skips = !o.repliesOff
	default:
		o.w.Error(resp.ErrSyntax)
		return
	}
	o.applyReplyMode()
}

func (o *output) applyReplyMode() {
	o.w = &o.out
	if o.repliesOff || o.skips {
		o.w = &o.muted
	}
}

func (o *output) sinkOf(r *request) *[]byte {
	if r.result != nil {
		return r.result
	}
	return &o.w.Buf
}

// messageSink is where the client's messages go. CLIENT REPLY does not suppress them.
func (o *output) messageSink() *[]byte {
	if o.delays {
		return &o.delayed
	}
	return &o.out.Buf
}

// endDelay gives the client its confirmations, and the messages that followed them, unless there is an error.
func (o *output) endDelay(err error) error {
	if err == nil {
		o.out.Raw(o.delayed)
	}
	o.delays, o.delayed = false, nil
	return err
}

// writeInvalidation gives the client an invalidation, if it can receive one.
func (o *output) writeInvalidation(keys []byte, subscribed bool) {
	sink := o.messageSink()
	w := resp.Writer{Proto: o.out.Proto, Buf: *sink}
	switch {
	case w.Proto > 2:
		w.Buf = append(w.Buf, core.ProxyInvalidation...)
	case subscribed:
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
	s.doing, s.unparsed, s.in.ahead = Idle, nil, sendq.Queue{}
	s.in.ended = s.in.ended && !s.in.cut
	s.discardInput()
	for s.sendPending(); s.pending.Len() > 0; s.sendPending() {
		if s.report(); s.killed() {
			return
		}
		s.suspend()
		s.discardInput()
	}
}

// discardInput empties the socket. A client that cannot finish writing may never read its last replies.
func (s *session) discardInput() {
	const limit = 32 << 20 // more than the socket buffers hold, but a client that never stops is still closed
	buf := bufpool.Get(largeBuffer)[:largeBuffer]
	defer bufpool.Put(buf)
	for n, total := 1, 0; n > 0 && total < limit && !s.killed(); total += n {
		n = s.readSocket(buf)
		s.spend(n)
	}
}
