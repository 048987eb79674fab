package reserve

import (
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Marker asks for a reserved connection. It is an empty command, which Redis and all releases skip without a reply.
	Marker = "*0\r\n"
	// Connections is the size of the reserve.
	Connections = 16
	// Files is how many descriptors the reserve and the undecided connections need.
	Files = Connections + maxWaiting

	maxWaiting = 8
	patience   = 500 * time.Millisecond
	pollEvery  = 5 * time.Millisecond
)

// IsRefusal reports whether an error text contains the reply of a node at maxclients.
func IsRefusal(text string) bool { return strings.Contains(text, "max number of clients") }

// Request must be the first write to a connection. The next write or read reports a failure.
func Request(w io.Writer) { _, _ = io.WriteString(w, Marker) }

// Intent is what the first bytes of a connection show.
type Intent int32

// A connection that has ended is Ordinary.
const (
	Silent Intent = iota
	Ordinary
	Marked
)

// IntentOf judges the bytes that have arrived so far.
func IntentOf(first []byte) Intent {
	switch {
	case strings.HasPrefix(string(first), Marker):
		return Marked
	case strings.HasPrefix(Marker, string(first)):
		return Silent
	}
	return Ordinary
}

// Watch returns Candidate.Intent for a connection that cannot be read without blocking. Closing the connection ends it.
func Watch(r io.Reader) func() Intent {
	var intent atomic.Int32
	go func() {
		first := make([]byte, len(Marker))
		if _, err := io.ReadFull(r, first); err != nil {
			intent.Store(int32(Ordinary))
			return
		}
		intent.Store(int32(IntentOf(first)))
	}()
	return func() Intent { return Intent(intent.Load()) }
}

// Candidate is a connection beyond maxclients. Either Admit or Refuse is called once. No function may block.
type Candidate struct {
	Intent func() Intent
	// Admit serves the connection, and calls release when it has ended.
	Admit  func(release func())
	Refuse func()

	deadline time.Time
}

// Pool is a node's reserve. The zero value is ready for use.
type Pool struct {
	used atomic.Int32 // grows only under mu

	mu      sync.Mutex
	waiting []Candidate // oldest first
	polling bool
	closed  bool
}

// Offer decides about a connection, now or when it has sent something. A new one displaces the oldest that is still
// silent, so silent connections cannot keep others out.
func (p *Pool) Offer(c Candidate) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.deadline = time.Now().Add(patience)
	if p.decide(c) {
		return
	}
	if len(p.waiting) == maxWaiting {
		p.waiting = slices.DeleteFunc(p.waiting, p.decide)
	}
	if len(p.waiting) == maxWaiting {
		p.waiting[0].Refuse()
		p.waiting = slices.Delete(p.waiting, 0, 1)
	}
	p.waiting = append(p.waiting, c)
	if !p.polling {
		p.polling = true
		time.AfterFunc(pollEvery, p.poll)
	}
}

func (p *Pool) poll() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = slices.DeleteFunc(p.waiting, p.decide)
	if p.polling = len(p.waiting) > 0; p.polling {
		time.AfterFunc(pollEvery, p.poll)
	}
}

// decide reports whether it has admitted or refused the connection.
func (p *Pool) decide(c Candidate) bool {
	switch intent := c.Intent(); {
	case p.closed || p.used.Load() == Connections:
	case intent == Marked:
		p.used.Add(1)
		c.Admit(func() { p.used.Add(-1) })
		return true
	case intent == Silent && time.Now().Before(c.deadline):
		return false
	}
	c.Refuse()
	return true
}

// Close refuses the undecided connections, and all later ones.
func (p *Pool) Close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.waiting = slices.DeleteFunc(p.waiting, p.decide)
}
