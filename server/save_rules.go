package server

import (
	"strconv"
	"time"
)

// saveRule is one pair of the directive save: a file is due when so many changes
// are not in one and the last is so old.
type saveRule struct{ seconds, changes int64 }

type saveRules struct{ list []saveRule }

// parseSaveRules reads the words of the directive, which has checked them.
func parseSaveRules(words []string) *saveRules {
	r := &saveRules{}
	for i := 0; i+1 < len(words); i += 2 {
		seconds, _ := strconv.ParseInt(words[i], 10, 64)
		changes, _ := strconv.ParseInt(words[i+1], 10, 64)
		r.list = append(r.list, saveRule{seconds, changes})
	}
	return r
}

// due is the first rule that asks for a file, nil if none does.
func (r *saveRules) due(changes, age int64) *saveRule {
	for i := range r.list {
		if l := &r.list[i]; changes >= l.changes && age > l.seconds {
			return l
		}
	}
	return nil
}

// retrySaving is how many seconds the rules wait after a failure.
const retrySaving = 5

// saveIfDue begins a file when a rule of the directive save asks for one; cron
// calls it.
func (s *Server) saveIfDue() {
	v := &s.saves
	rules := v.rules.Load()
	if len(rules.list) == 0 || s.denials.Load()&uint32(denyLoading|denyAsyncLoading) != 0 {
		return
	}
	now := time.Now().Unix()
	if v.failed.Load() && now-v.tried.Load() <= retrySaving {
		return
	}
	rule := rules.due(s.changesNow()-v.base.Load(), now-v.last.Load())
	if rule == nil || s.snapshotRunning() {
		return
	}
	s.log.Notice("%d changes in %d seconds. Saving...", rule.changes, rule.seconds)
	s.saveInBackground(false)
}

// changesNow is how many changes there were, as the workers published it last.
func (s *Server) changesNow() (n int64) {
	for _, l := range s.loops {
		n += l.published.changes.Load()
	}
	return n + s.pool.published.changes.Load()
}

// changesUnderGate is how many changes there were; the world is stopped.
func (s *Server) changesUnderGate() (n int64) {
	for _, l := range s.loops {
		n += l.worker().keyStats.Dirty
	}
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	n += s.pool.counted.keys.Dirty
	for _, w := range s.pool.all {
		n += w.keyStats.Dirty // not yet given back
	}
	return n
}
