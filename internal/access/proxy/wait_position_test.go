package proxy

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/slots"
)

const reporting = "@=0" + ReportsPositions

// writeAt has node b execute a write, and reply to "@proxy position" with these lines.
func (s *scene) writeAt(position ...string) *actor {
	s.client.sends("INCR b")
	return s.acceptWith("b", reporting).gets("INCR b", "@proxy position").sends(append([]string{":1"}, position...)...)
}

// inheritB is the command that asks for writes to the key b.
func inheritB(positions string) string {
	var set slots.Set
	set.Add(slots.Of([]byte("b")))
	return "@proxy inherit " + string(set.AppendBitmap(nil)) + " " + positions
}

func TestWaitAsksTheOwnerForWritesInDoubt(t *testing.T) {
	play(t, func(s *scene) {
		b := s.writeAt("@=0 7 100")
		s.client.sees(":1").sends("INCR b", "GET b", "INCR b")
		b.gets("INCR b", "GET b", "INCR b", "@proxy position").sends(":2", ":2", ":3", "@=0 7 200")
		s.client.sees(":2", ":2", ":3").sends("GET b")
		b.gets("GET b").sends(":3")
		s.cut("b")
		s.client.sees(":3").sends("WAIT 1 0")
		b = s.acceptWith("b", reporting).gets(inheritB("7 200")).sends("@=0" + inheritLater)
		time.Sleep(maxPause)
		b.gets(inheritB("7 200")).sends("@=0" + inheritDone).gets("WAIT 1 0").sends(":1")
		s.client.sees(":1")
	})
}

func TestWaitFailsWithoutEvidence(t *testing.T) {
	for name, script := range map[string]func(s *scene){
		"the owner lacks the write": func(s *scene) {
			s.writeAt("@=0 7 100")
			s.cut("b")
			s.client.sees(":1").sends("WAIT 1 0")
			s.acceptWith("b", reporting).gets(inheritB("7 100")).sends("@=0" + inheritNever)
		},
		"the owner runs an older release": func(s *scene) {
			s.writeAt("@=0 7 100")
			s.cut("b")
			s.client.sees(":1").sends("WAIT 1 0")
			s.accept("b")
		},
		"the write has no position": func(s *scene) {
			s.writeAt("@=0 0 100")
			s.cut("b")
			s.client.sees(":1").sends("WAIT 1 0")
		},
		"the write has followed ASK": func(s *scene) {
			s.client.sends("INCR b")
			s.acceptWith("b", reporting).gets("INCR b", "@proxy position").sends(askC, "@=0").
				gets("@proxy resume").sends("@=0")
			s.acceptWith("c", reporting).gets("@proxy asking").sends("@=0").
				gets("INCR b", "@proxy position").sends(":1", "@=0 7 100")
			s.cut("c")
			s.client.sees(":1").sends("WAIT 1 0")
		},
		"the link breaks before the position": func(s *scene) {
			s.writeAt()
			s.cut("b")
			s.client.sees(":1").sends("WAIT 1 0")
		},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(s *scene) {
				script(s)
				s.client.sees(":0").sends("WAIT 1 0").sees(":0")
			})
		})
	}
}

func TestWaitTimesOutWhileTheOwnerIsDown(t *testing.T) {
	play(t, func(s *scene) {
		s.writeAt("@=0 7 100")
		s.setDown("b", true)
		s.cut("b")
		s.client.sees(":1").sends("WAIT 0 0").sees(":0").sends("WAIT 1 300").sees()
		time.Sleep(300*time.Millisecond + 2*maxPause)
		s.setDown("b", false)
		s.client.sees(":0").sends("WAIT 1 0")
		time.Sleep(maxPause)
		s.acceptWith("b", reporting).gets(inheritB("7 100")).sends("@=0" + inheritDone).gets("WAIT 1 0").sends(":1")
		s.client.sees(":1")
	})
}

func TestWriteMark(t *testing.T) {
	var m WriteMark
	report := func() string { return strings.TrimSpace(string(m.Report(nil, 100))) }
	m.Note(6, true, false)
	require.Equal(t, "@=0", report(), "a read")
	m.Note(6, true, false)
	m.Note(7, true, true)
	m.Note(7, true, false)
	require.Equal(t, "@=0 7 100", report())
	m.Note(7, true, true)
	m.Note(8, true, true)
	m.Note(8, true, true)
	require.Equal(t, "@=0 0 100", report(), "the ID has changed")
	m.Note(8, false, true)
	m.Note(8, true, true)
	require.Equal(t, "@=0 0 100", report(), "the stream lacks a write")
}
