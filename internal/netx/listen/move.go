package listen

import "clusternode/internal/command/errtext"

// What CONFIG SET says when there is no listening; the log says why.
var (
	errNoPort = errtext.Phrase("Unable to listen on this port. Check server logs.")
	ErrNoBind = errtext.Phrase("Failed to bind to specified addresses.")
)

// Move closes the TCP listeners and opens those that the
// configuration asks for now; if that fails, Config calls again with the old
// values. Who accepts calls it. changed is the directive that was set. serve gets
// each new listener, with the set's mutex held.
func (s *Set) Move(changed string, serve func(*Listener)) error {
	refusal := errNoPort
	if changed == "bind" {
		refusal = ErrNoBind
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	kept := s.listeners[:0]
	for _, ln := range s.listeners {
		if ln.Network == "tcp" {
			ln.Close()
			ln.FD = -1 // an event for it may be on its way
		} else {
			kept = append(kept, ln)
		}
	}
	s.listeners = kept
	lns, _, err := s.listenPorts()
	if err != nil {
		return refusal
	}
	s.listeners = append(s.listeners, lns...)
	for _, ln := range lns {
		serve(ln)
	}
	return nil
}
