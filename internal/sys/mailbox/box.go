package mailbox

import "sync"

// keptLetters is how many letters a box keeps room for after a burst.
const keptLetters = 4096

// Box is a queue of messages, called letters, for one reader. The bell is rung once
// for all Ls that come until it is answered.
type Box[L any] struct {
	mu      sync.Mutex
	letters []L    // guarded by mu
	spare   []L    // guarded by mu
	rung    bool   // guarded by mu
	closed  bool   // guarded by mu: the bell is gone
	Ring    func() // constant; called with mu held
}

// Post puts a letter in and rings the bell.
func (m *Box[L]) Post(l L) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.put(l) && !m.rung {
		m.rung = true
		m.Ring()
	}
}

// Leave puts a letter in without ringing. It reports whether the bell has to be
// rung for it, with Knock.
func (m *Box[L]) Leave(l L) (knock bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.put(l) && !m.rung // also if somebody else will ring, perhaps much later
}

// Knock rings the bell if there are letters that nobody rang it for.
func (m *Box[L]) Knock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.closed && !m.rung && len(m.letters) > 0 {
		m.rung = true
		m.Ring()
	}
}

func (m *Box[L]) put(l L) bool {
	if m.closed {
		return false
	}
	m.letters = append(m.letters, l)
	return true
}

// Close empties the box for the last time; letters that come later are lost.
func (m *Box[L]) Close() []L {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	return m.letters
}

// Take empties the box. The returned slice is valid until the next Take.
func (m *Box[L]) Take() []L {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rung = false
	if len(m.letters) == 0 {
		return nil
	}
	clear(m.spare)
	got := m.letters
	if m.letters, m.spare = m.spare[:0], got; cap(got) > keptLetters {
		m.spare = nil
	}
	return got
}
