package snapshot

import (
	"time"

	"clusternode/keyspace"
)

// Stats are the results of past saves and loads, for INFO.
type Stats struct {
	Saves        int64 // rdb_saves
	LastSave     int64 // Unix time of the last successful save, or of the start
	LastSeconds  int64 // duration of the last RDB snapshot; -1 if there was none
	LastPeak     int64 // Progress.Peak of the last RDB snapshot
	Failed       bool  // the last background save failed
	SavedChanges int64 // Host.Changes when the last successful save began
	LoadedKeys   int64 // keys that the last load stored
	ExpiredKeys  int64 // keys that the last load dropped
}

// Stats returns the current statistics. It takes no lock.
func (s *Service) Stats() Stats {
	v := &s.saves
	return Stats{
		Saves: v.count.Load(), LastSave: v.last.Load(), LastSeconds: v.took.Load(), LastPeak: v.queued.Load(),
		Failed: v.failed.Load(), SavedChanges: v.base.Load(),
		LoadedKeys: s.loads.keys.Load(), ExpiredKeys: s.loads.expired.Load(),
	}
}

// Progress describes the snapshot that is being written.
type Progress struct {
	keyspace.SnapshotProgress
	Form    Form
	Peak    int64 // most bytes of old values that writers had queued for the snapshot
	Seconds int64 // since it began; -1 if there is none
}

// Progress describes the snapshot that is being written, and reports whether there is one.
func (s *Service) Progress() (p Progress, running bool) {
	run := s.snaps.shown.Load()
	if run == nil {
		return Progress{Seconds: -1}, false
	}
	p = Progress{SnapshotProgress: run.snap.Progress(), Form: run.form, Seconds: int64(time.Since(run.began) / time.Second)}
	p.Peak = max(run.peak.Load(), p.Queued+p.Spilled)
	return p, true
}

// FileLacksChanges reports whether the node relies on its save rules, and has changes that are not saved. It takes no lock.
func (s *Service) FileLacksChanges() bool {
	if !s.HasSaveRules() || s.cfg.Bool("appendonly") {
		return false
	}
	return s.saves.outdatedAt.Load() != nil || s.host.PublishedChanges() != s.saves.base.Load()
}

// DiskWait returns how long the running write or fsync of an RDB file has taken, or 0 if there is none.
func (s *Service) DiskWait() time.Duration { return s.saves.watch.Elapsed() }
