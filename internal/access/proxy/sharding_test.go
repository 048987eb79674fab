package proxy

import (
	"testing"

	"clusternode/internal/command/core"
)

// playUnchosen is play in a new cluster with the default of proxy-split-writes.
func playUnchosen(t *testing.T, script func(s *scene)) {
	play(t, func(s *scene) {
		s.mu.Lock()
		s.split = SplitAuto
		s.mu.Unlock()
		script(s)
	})
}

func TestOnlyReadsAreSplitUnlessChosen(t *testing.T) {
	playUnchosen(t, func(s *scene) {
		s.client.sends("EXISTS b c")
		b := s.accept("b")
		b.gets("EXISTS b").sends(":1")
		s.accept("c").gets("EXISTS c").sends(":1")
		s.client.sees(":2")
		for _, write := range []string{"MSET b 1 c 1", "DEL b c", "UNLINK b c"} {
			s.client.sends(write)
			s.client.sees("-" + core.ErrSplitWrite)
		}
		s.client.sends("MSET b 1 {b}2 1")
		b.gets("MSET b 1 {b}2 1").sends("+OK")
		s.client.sees("+OK")
	})
}

func TestWritesKeepTheirOrderUnlessChosen(t *testing.T) {
	playUnchosen(t, func(s *scene) {
		b := s.write()
		s.client.sends("GET c")
		c := s.accept("c").gets("GET c").sends("+0")
		s.client.sees("+0")

		s.client.sends("INCR b", "GET b", "INCR c", "GET b", "GET c", "DECR b")
		c.gets()
		b.gets("INCR b", "GET b").sends(":2", "+2").gets()
		c.gets("INCR c").sends(":1")
		c.gets("GET c") // reads do not wait for each other
		b.gets("GET b").sends("+2").gets()
		c.sends("+1")
		b.gets("DECR b").sends(":1")
		s.client.sees(":2", "+2", ":1", "+2", "+1", ":1")
	})
}
