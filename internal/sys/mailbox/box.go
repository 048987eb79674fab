package mailbox

import "sync"

// keptMessages is how many messages a box keeps room for after a burst.
const keptMessages = 4096

// Box is a queue of messages for one reader. The bell is rung once
// for all Ls that come until it is answered.
type Box[L any] struct {
	mu       sync.Mutex
	messages []L    // guarded by mu
	spare    []L    // guarded by mu
	rung     bool   // guarded by mu
	closed   bool   // guarded by mu: the bell is gone
	Ring     func() // constant; called with mu held
}

// Post puts a message in and rings the bell.
func (m *Box[L]) Post(l L) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.put(l) && !m.rung {
		m.rung = true
		m.Ring()
	}
}

// Leave puts a message in without ringing. It reports whether the bell has to be
// rung for it, with Wake.
func (m *Box[L]) Leave(l L) (knock bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.put(l) && !m.rung // also if somebody else will ring, perhaps much later
}

// Wake rings the bell if there are messages that nobody rang it for.
func (m *Box[L]) Wake() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed && !m.rung && len(m.messages) > 0 {
		m.rung = true
		m.Ring()
	}
}

func (m *Box[L]) put(l L) bool {
	if m.closed {
		return false
	}
	m.messages = append(m.messages, l)
	return true
}

// Close empties the box for the last time; messages that come later are lost.
func (m *Box[L]) Close() []L {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	return m.messages
}

// Take empties the box. The returned slice is valid until the next Take.
func (m *Box[L]) Take() []L {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rung = false
	if len(m.messages) == 0 {
		return nil
	}
	clear(m.spare)
	got := m.messages
	if m.messages, m.spare = m.spare[:0], got; cap(got) > keptMessages {
		m.spare = nil
	}
	return got
}
