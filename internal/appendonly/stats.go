package appendonly

import "time"

// Stats are the AOF's fields of INFO persistence.
type Stats struct {
	On       bool  // there is a writer
	Failing  bool  // the last write or fsync failed
	Syncing  bool  // a background fsync is under way
	Size     int64 // bytes of all files
	BaseSize int64 // the same after the last rewrite, or at the start
	Delayed  int64 // fsyncs that took longer than a second

	Rewriting, Scheduled        bool
	LastSeconds, CurrentSeconds int64 // that the last rewrite took, and this one so far; -1: there is none
	Rewrites                    int64
	RewriteFailures             int64 // since the last successful rewrite
}

// Stats returns the current values.
func (a *AOF) Stats() Stats {
	a.mu.Lock()
	defer a.mu.Unlock()
	t := &a.rewrites
	v := Stats{
		On: a.writer != nil, Failing: a.failing.Load(), Syncing: a.syncing.Load(),
		Size: a.size.Load(), BaseSize: a.base.Load(), Delayed: a.delayed.Load(),
		LastSeconds: t.last, CurrentSeconds: -1, Rewrites: t.count, RewriteFailures: t.fails,
	}
	if t.run != nil {
		v.Rewriting, v.Scheduled = t.inProgress(), !t.inProgress()
		if v.Rewriting {
			v.CurrentSeconds = int64(time.Since(t.run.asked) / time.Second)
		}
	} else if a.writer != nil && a.writer.switchedOn.Load() {
		v.Scheduled = a.snaps.Running()
		if v.Rewriting = !v.Scheduled; v.Rewriting {
			v.CurrentSeconds = 0
		}
	}
	return v
}
