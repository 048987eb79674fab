package proxy

import (
	"testing"
	"time"
)

const (
	trackOn    = "CLIENT tracking on"
	trackBcast = "CLIENT tracking on bcast"

	allInvalidated = ">2\r\n$10\r\ninvalidate\r\n_"
	bInvalidated   = ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nb"
)

// track switches to RESP3, and has the local backend accept a CLIENT TRACKING.
func (s *scene) track(command string) {
	s.client.sends("HELLO 3")
	s.local.gets("HELLO 3").sends("%0")
	s.client.sees("%0").sends(command)
	s.local.gets(command).sends("+OK")
}

// acceptTracking returns a new backend that has not answered CLIENT TRACKING yet.
func (s *scene) acceptTracking(node, command string) *actor {
	return s.accept(node).gets("HELLO 3").sends("%0").gets(command)
}

// cache has the client read key b with tracking.
func (s *scene) cache() *actor {
	s.track(trackOn)
	s.client.sees("+OK").sends("GET b")
	b := s.acceptTracking("b", trackOn).sends("+OK").gets("GET b").sends("+old")
	s.client.sees("+old")
	return b
}

func TestLostBackendInvalidatesAllKeys(t *testing.T) {
	play(t, func(s *scene) {
		s.cache()
		s.cut("b")
		s.client.sees(allInvalidated).sends("GET b")
		s.acceptTracking("b", trackOn).sends("+OK").gets("GET b").sends("+new")
		s.client.sees("+new")
	})
}

func TestMovedSlotInvalidatesAllKeys(t *testing.T) {
	play(t, func(s *scene) {
		s.cache()
		s.assign(bMovedToC)
		s.client.sees(allInvalidated)
	})
}

func TestRedirectedReadIsTracked(t *testing.T) {
	play(t, func(s *scene) {
		b := s.cache()
		s.client.sends("GET b")
		b.gets("GET b").refuses(movedToC)
		s.acceptTracking("c", trackOn).sends("+OK").gets("GET b").sends("+new", bInvalidated)
		s.client.sees("+new", bInvalidated)
	})
}

func TestInvalidationFollowsADelayedValue(t *testing.T) {
	play(t, func(s *scene) {
		b := s.cache()
		s.client.sends("MGET b a")
		b.gets("MGET b").sends("*1", "+old", bInvalidated)
		s.client.sees()
		s.local.gets("MGET a").sends("*1", "_")
		s.client.sees("*2", "+old", "_", bInvalidated)
	})
}

func TestNothingIsReadFromANodeThatRefusesTracking(t *testing.T) {
	play(t, func(s *scene) {
		s.track(trackOn)
		s.client.sees("+OK").sends("GET b")
		s.acceptTracking("b", trackOn).sends("-NOPERM tracking").isClosed()
		s.client.sees("-NOPERM tracking")
	})
}

func TestBackendLostDuringClientTrackingInvalidatesAllKeys(t *testing.T) {
	play(t, func(s *scene) {
		b := s.cache()
		s.client.sends(trackOn)
		s.local.gets(trackOn).sends("+OK")
		b.gets(trackOn)
		s.cut("b")
		s.client.sees("+OK", allInvalidated)
	})
}

func TestBroadcastTrackingReconnects(t *testing.T) {
	play(t, func(s *scene) {
		const replayed = trackBcast + " prefix "
		s.track(trackBcast)
		s.acceptTracking("b", replayed).sends("+OK")
		s.acceptTracking("c", replayed).sends("+OK")
		s.client.sees("+OK")
		s.setDown("b", true)
		s.cut("b")
		s.client.sees(allInvalidated)
		s.setDown("b", false)
		time.Sleep(trackRetry)
		s.acceptTracking("b", replayed).sends("+OK")
		s.client.sees(allInvalidated)
	})
}
