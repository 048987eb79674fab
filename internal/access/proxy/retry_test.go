package proxy

import (
	"testing"
	"time"
)

const unreachable = "-CLUSTERDOWN The proxy cannot reach the owner of the slot: Connection refused"

// write has node b execute a write.
func (s *scene) write() *actor {
	s.client.sends("INCR b")
	b := s.accept("b").gets("INCR b").sends(":1")
	s.client.sees(":1")
	return b
}

func TestUnansweredWriteIsNotRepeated(t *testing.T) {
	play(t, func(s *scene) {
		s.client.sends("INCR b", "DECR b")
		s.accept("b").gets("INCR b", "DECR b").sends(":1")
		s.cut("b")
		s.client.sees(":1").isClosed()
	})
}

func TestOnlyRefusedWritesAreRepeated(t *testing.T) {
	play(t, func(s *scene) {
		s.client.sends("INCR b", "INCRBY b 2", "INCR a", "INCRBY b 3")
		b := s.accept("b").gets("INCR b", "INCRBY b 2", "INCRBY b 3").sends(":1", movedToC, "@")
		s.local.gets("INCR a", "@proxy position").sends(":9", "@=0 7 100")
		b.gets("@proxy resume").sends("@=0")
		s.accept("c").gets("INCRBY b 2").sends(":3").gets("INCRBY b 3").sends(":6")
		s.client.sees(":1", ":3", ":9", ":6")
	})
}

func TestUnansweredWriteIsNotRepeatedAfterARedirect(t *testing.T) {
	play(t, func(s *scene) {
		s.client.sends("INCR b")
		s.accept("b").gets("INCR b").refuses(movedToC)
		s.accept("c").gets("INCR b")
		s.cut("c")
		s.client.isClosed()
	})
}

func TestIdleClientSurvivesALostBackend(t *testing.T) {
	play(t, func(s *scene) {
		s.write()
		s.cut("b")
		s.write()
	})
}

func TestWriteFailsIfItsOwnerStaysUnreachable(t *testing.T) {
	play(t, func(s *scene) {
		s.setDown("b", true)
		s.client.sends("INCR b")
		time.Sleep(scriptedTimeout)
		s.client.sees()
		time.Sleep(2 * scriptedTimeout)
		s.client.sees(unreachable)
		s.setDown("b", false)
	})
}

func TestWaitFailsAfterTheBackendOfAWriteIsLost(t *testing.T) {
	play(t, func(s *scene) {
		s.write()
		s.cut("b")
		s.client.sends("WAIT 1 0").sees(":0")
		s.write()
		s.client.sends("WAIT 1 0").sees(":0").isClosed()
	})
}

func TestWaitFailsIfThePrimaryWasDemoted(t *testing.T) {
	play(t, func(s *scene) {
		b := s.write()
		s.client.sends("WAIT 1 0")
		b.gets("WAIT 1 0").refuses("@READONLY replica")
		s.client.sees(":0")
	})
}

func TestConfirmedWriteOutlivesItsBackend(t *testing.T) {
	play(t, func(s *scene) {
		for range 2 {
			b := s.write()
			s.client.sends("WAIT 1 0")
			b.gets("WAIT 1 0").sends(":1")
			s.client.sees(":1")
			s.cut("b")
		}
	})
}
