package proxy

import "testing"

var increment = []string{"MULTI", "INCR b", "EXEC"}

// exec queues a transaction for key b, and sends EXEC.
func (s *scene) exec() { s.client.sends("MULTI", "INCR b").sees("+OK", "+QUEUED").sends("EXEC") }

func (s *scene) watch() *actor {
	s.client.sends("WATCH b")
	b := s.accept("b").gets("WATCH b").sends("+OK")
	s.client.sees("+OK")
	return b
}

func TestUnansweredExecIsNotRepeated(t *testing.T) {
	for _, replies := range [][]string{nil, {"+OK"}, {"+OK", "+QUEUED"}} {
		play(t, func(s *scene) {
			s.exec()
			s.accept("b").gets(increment...).sends(replies...)
			s.cut("b")
			s.client.isClosed()
		})
	}
}

func TestRedirectedTransactionIsRepeatedFromMulti(t *testing.T) {
	for _, replies := range [][]string{{movedToC, "@", "@"}, {"+OK", movedToC, "@"}, {"+OK", "+QUEUED", movedToC}} {
		play(t, func(s *scene) {
			s.exec()
			s.accept("b").gets(increment...).refuses(replies...)
			s.accept("c").gets(increment...).sends("+OK", "+QUEUED", "*1", ":1")
			s.client.sees("*1", ":1")
		})
	}
}

func TestTransactionSurvivesALostBackendBeforeExec(t *testing.T) {
	play(t, func(s *scene) {
		s.write()
		s.client.sends("MULTI", "INCR b").sees("+OK", "+QUEUED")
		s.cut("b")
		s.client.sends("EXEC")
		s.accept("b").gets(increment...).sends("+OK", "+QUEUED", "*1", ":2")
		s.client.sees("*1", ":2")
	})
}

func TestExecReportsWhyTheOwnerAborted(t *testing.T) {
	play(t, func(s *scene) {
		s.exec()
		s.accept("b").gets(increment...).sends("+OK", "-OOM full", "-EXECABORT")
		s.client.sees("-EXECABORT Transaction discarded because of: OOM full")
	})
}

func TestExecFailsAfterTheWatchesAreLost(t *testing.T) {
	play(t, func(s *scene) {
		s.watch()
		s.cut("b")
		s.exec()
		s.accept("b")
		s.client.sees("*-1")
	})
}

func TestWatchedTransactionIgnoresARedirect(t *testing.T) {
	play(t, func(s *scene) {
		b := s.watch()
		s.exec()
		b.gets(increment...).refuses("+OK", movedToC, "@")
		s.client.sees("*-1")
	})
}

func TestUnansweredWatchedExecIsNotReportedAsAborted(t *testing.T) {
	play(t, func(s *scene) {
		b := s.watch()
		s.exec()
		b.gets(increment...).sends("+OK", "+QUEUED")
		s.cut("b")
		s.client.isClosed()
	})
}

func TestRedirectAfterWatchAbortsExec(t *testing.T) {
	play(t, func(s *scene) {
		b := s.watch()
		s.client.sends("GET b")
		b.gets("GET b").refuses(movedToC)
		s.accept("c").gets("GET b").sends("$-1")
		s.client.sees("$-1")
		s.exec()
		b.gets("@proxy resume").sends("@=0")
		s.client.sees("*-1")
	})
}

func TestExecFollowsTheAskOfItsWatch(t *testing.T) {
	play(t, func(s *scene) {
		s.client.sends("WATCH b")
		s.accept("b").gets("WATCH b").refuses(askC)
		c := s.accept("c").gets("@proxy asking").sends("@=0").gets("WATCH b").sends("+OK")
		s.client.sees("+OK")
		s.exec()
		c.gets("@proxy asking").sends("@=0").gets(increment...).sends("+OK", "+QUEUED", "*1", ":1")
		s.client.sees("*1", ":1")
	})
}
