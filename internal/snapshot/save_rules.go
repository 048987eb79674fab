package snapshot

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

// SaveIfDue begins a file when a rule of the directive save asks for one; cron
// calls it.
func (s *Service) SaveIfDue() {
	v := &s.saves
	rules := v.rules.Load()
	if len(rules.list) == 0 || s.host.RefusesLoading() {
		return
	}
	now := time.Now().Unix()
	if v.failed.Load() && now-v.tried.Load() <= retrySaving {
		return
	}
	rule := rules.due(s.host.PublishedChanges()-v.base.Load(), now-v.last.Load())
	switch at := v.outdatedAt.Load(); {
	case s.Running():
	case rule != nil:
		s.log.Notice("%d changes in %d seconds. Saving...", rule.changes, rule.seconds)
		s.SaveInBackground(false)
	case at != nil && time.Since(*at) >= outdatedQuiet:
		s.log.Notice("The RDB file predates a slot migration or a full resynchronization. Saving...")
		s.SaveInBackground(false)
	}
}

// outdatedQuiet keeps saves out of a reshard, whose migrations would wait for them.
const outdatedQuiet = 5 * time.Second

// MarkFileOutdated says that the node has received data that other nodes may give up. If it relies on its save rules,
// it saves once that has not happened for a few seconds.
func (s *Service) MarkFileOutdated() {
	if now := time.Now(); s.HasSaveRules() && !s.cfg.Bool("appendonly") {
		s.saves.outdatedAt.Store(&now)
	}
}

// HasSaveRules reports whether the save directive has any rule.
func (s *Service) HasSaveRules() bool { return len(s.saves.rules.Load().list) > 0 }

// MarkSaved sets rdb_changes_since_last_save to zero, after the AOF was loaded. The caller holds the gate.
func (s *Service) MarkSaved() { s.saves.base.Store(s.host.Changes()) }

// Saved reports whether nothing has changed since the last save or MarkSaved. The caller holds the gate.
func (s *Service) Saved() bool { return s.host.Changes() == s.saves.base.Load() }
