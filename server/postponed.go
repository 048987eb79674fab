package server

import "clusternode/internal/access/proxy"

// The reply barrier holds output until the stream, as it is then, has been written. So a message
// that reveals a write, such as a keyspace notification, must not reach another connection's
// owner before that write is in the stream. The worker keeps such messages until it has
// appended its effects, which it does before it unlocks their slots.

// postponed are the messages that wait for a worker's effects, in order.
type postponed struct {
	writing  bool // a write command is running whose effects are wanted
	messages []postponedMessage
	buf      []byte        // their channels and texts
	publish  proxy.Publish // the first PUBLISH among them that other nodes have got already
}

// extend takes over a PUBLISH, if it must stay in progress until the postponed messages are sent.
func (p *postponed) extend(publish *proxy.Publish) {
	if len(p.messages) > 0 && !p.publish.Active() {
		p.publish = *publish
		*publish = proxy.Publish{}
	}
}

// postponedMessage is a pub/sub message, or invalidations that must not overtake one.
type postponedMessage struct {
	to               *crowd
	except           exclusion
	channelLen, size int // in buf

	owner connOwner
	fan   fan
}

// postpones reports whether a message has to wait for the worker's effects. w may be nil.
func (w *worker) postpones() bool {
	return w != nil && (w.postponed.writing || w.cx.Effects.Any() || len(w.postponed.messages) > 0)
}

// postpone keeps a pub/sub message. Beyond maxBacklog, memory matters more than the order.
func (w *worker) postpone(to *crowd, channel, text []byte, except exclusion) {
	p := &w.postponed
	p.messages = append(p.messages, postponedMessage{to: to, except: except, channelLen: len(channel), size: len(channel) + len(text)})
	p.buf = append(append(p.buf, channel...), text...)
	if len(p.buf) > maxBacklog {
		w.sendPostponed()
	}
}

// sendPostponed passes the postponed messages to the owners of their clients.
func (w *worker) sendPostponed() {
	p := &w.postponed
	if len(p.messages) == 0 {
		return
	}
	rest := p.buf
	for _, m := range p.messages {
		if m.fan != nil {
			w.s.leaveFanBehindMessages(w, m.owner, m.fan)
			continue
		}
		if d := m.to.Outlet; d.put(m.to, rest[:m.channelLen], rest[m.channelLen:m.size], m.except) {
			w.outbox.broadcast(d.out, d.fan)
		}
		rest = rest[m.size:]
	}
	p.publish.End()
	clear(p.messages)
	p.messages, p.buf = p.messages[:0], p.buf[:0]
	if cap(p.messages) > keptPostings || cap(p.buf) > keptMessages {
		p.messages, p.buf = nil, nil
	}
	w.watchBacklog()
}
