package proxy

import (
	"testing"
	"time"
)

const keyEvents = "__keyspace@0__:b"

var (
	shardConfirmed  = aggregate("*", "ssubscribe", "b", ":1")
	eventsConfirmed = aggregate("*", "subscribe", keyEvents, ":1")
)

func (s *scene) subscribeShard() *actor {
	s.client.sends("SSUBSCRIBE b")
	b := s.accept("b").gets("SSUBSCRIBE b", "@proxy mark").sends(shardConfirmed, "@=1")
	s.client.sees(shardConfirmed)
	return b
}

// beginMirror returns the backend on b when only its confirmation of a mirror is missing.
func (s *scene) beginMirror() *actor {
	s.client.sends("SUBSCRIBE " + keyEvents)
	b := s.accept("b")
	s.local.gets("SUBSCRIBE "+keyEvents, "@proxy mark").sends(eventsConfirmed, "@=1")
	return b.gets("@proxy mirror on", "SUBSCRIBE "+keyEvents, "@proxy mirror off", "@proxy mark")
}

func TestRedirectedSubscriptionIsConfirmedOnce(t *testing.T) {
	play(t, func(s *scene) {
		s.client.sends("SSUBSCRIBE b")
		s.accept("b").gets("SSUBSCRIBE b", "@proxy mark").refuses(movedToC, "@=0")
		s.accept("c").gets("SSUBSCRIBE b", "@proxy mark").sends(shardConfirmed, "@=1")
		s.client.sees(shardConfirmed)
	})
}

func TestBackendLostDuringSubscribeClosesTheClient(t *testing.T) {
	play(t, func(s *scene) {
		s.client.sends("SSUBSCRIBE b")
		s.accept("b").gets("SSUBSCRIBE b", "@proxy mark")
		s.cut("b")
		s.client.isClosed()
	})
}

func TestSubscriberGetsOnlyCompleteMessagesOfALostBackend(t *testing.T) {
	play(t, func(s *scene) {
		message := aggregate("*", "smessage", "b", "hello")
		s.subscribeShard().sends(message, "*3", "$8")
		s.cut("b")
		s.client.sees(message).isClosed()
	})
}

func TestResubscribeAfterAFailover(t *testing.T) {
	play(t, func(s *scene) {
		b, ended := s.subscribeShard(), aggregate("*", "sunsubscribe", "b", ":0")
		s.client.sends("SUNSUBSCRIBE")
		b.gets("SUNSUBSCRIBE b", "@proxy mark").sends(ended, "@=0")
		s.setDown("b", true)
		s.cut("b")
		s.client.sees(ended).sends("SSUBSCRIBE b").sees()
		s.assign(bMovedToC)
		c := s.accept("c").gets("SSUBSCRIBE b", "@proxy mark").sends(shardConfirmed, "@=1")
		s.client.sees(shardConfirmed).sends("PING")
		c.gets("PING", "@proxy mark")
	})
}

func TestRefusedUnsubscribeClosesTheClient(t *testing.T) {
	play(t, func(s *scene) {
		b := s.subscribeShard()
		s.client.sends("SUNSUBSCRIBE b")
		b.gets("SUNSUBSCRIBE b", "@proxy mark").sends(movedToC, "@=1")
		s.client.isClosed()
	})
}

func TestSubscriptionIsNotConfirmedWithoutItsMirror(t *testing.T) {
	play(t, func(s *scene) {
		s.beginMirror()
		s.cut("b")
		s.client.isClosed()
	})
}

func TestRefusedMirrorClosesTheClient(t *testing.T) {
	play(t, func(s *scene) {
		s.beginMirror().sends("-NOPERM", "@=0")
		s.client.isClosed()
	})
}

func TestLostMirrorClosesTheClient(t *testing.T) {
	play(t, func(s *scene) {
		s.beginMirror().sends(eventsConfirmed, "@=1")
		s.client.sees(eventsConfirmed)
		s.cut("b")
		s.client.isClosed()
	})
}

func TestSubscribeFailsIfAMirrorStaysUnreachable(t *testing.T) {
	play(t, func(s *scene) {
		s.setDown("b", true)
		s.client.sends("SUBSCRIBE " + keyEvents)
		time.Sleep(3 * scriptedTimeout)
		s.client.sees(unreachable)
	})
}
