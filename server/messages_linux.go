package server

import (
	"unsafe"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx/reactor"
)

func (l *loop) ringBell() {
	one := uint64(1)
	// EAGAIN means that the bell rings already.
	_, _ = unix.Write(l.bell, (*[8]byte)(unsafe.Pointer(&one))[:])
}

// readMessages serves the mailbox. What is to be sent to a client goes out once
// for all messages.
func (l *loop) readMessages() {
	if len(l.unread) == 0 {
		l.unread = l.box.Take()
	} else { // left by handOff
		l.mail = true
	}
	for len(l.unread) > 0 {
		m := l.unread[0]
		l.unread[0], l.unread = message{}, l.unread[1:] // the mailbox must not keep a long reply alive
		switch m.kind {
		case messageAdopt:
			l.adopt(m.fd, m.from, nil)
		case messageCall:
			m.call()
		case messageFan:
			m.fan(l.pushed)
		case messagePush:
			l.pushed(m.c, m.data)
		default:
			k := m.c.tr.(*sock)
			switch {
			case !k.closed:
				l.w.deliver(m)
				l.settle(k)
			case k.moved != nil:
				m.c = &k.moved.conn
				k.moved.post(m)
			}
		}
	}
	l.unread = nil
	l.sendWet()
}

// wets notes that a connection has something to send.
func (l *loop) wets(k *sock) {
	if !k.wet && !k.closed {
		k.wet = true
		l.wet = append(l.wet, k)
	}
}

// sendWet sends what connections have to send.
func (l *loop) sendWet() {
	l.late = 0
	if len(l.wet) > 0 {
		l.w.publish()
	}
	for i, k := range l.wet {
		if i%reactor.MaxBatch == 0 {
			l.phases.writeGroup(l.wet[i:min(i+reactor.MaxBatch, len(l.wet))])
		}
		l.wet[i] = nil
		k.wet = false
		if !k.closed {
			l.w.drain(&k.conn)
			k.written = 0 // the output may have been discarded
			l.settle(k)
		}
	}
	l.wet = l.wet[:0]
}

// pushed gives a message to a client of the loop.
func (l *loop) pushed(c *conn, data []byte) bool {
	l.w.pushed(c, data)
	l.wets(c.tr.(*sock))
	return true
}

func (l *loop) post(m message)                  { l.box.Post(m) }
func (l *loop) leave(m message) (mustWake bool) { return l.box.Leave(m) }
func (l *loop) wake()                           { l.box.Wake() }
