package aof

import (
	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/chans"
)

// backgroundSync is an fsync that runs while the log is written.
type backgroundSync struct {
	size int64         // bytes of the increment that it covers
	done chan struct{} // closed when err is set
	err  error
}

// StartSync is like Sync, but runs the fsync on its own goroutine, which calls notify at
// the end. Append and Flush may be used meanwhile. FinishSync returns the result.
func (l *Log) StartSync(notify func()) error {
	if err := l.FinishSync(); err != nil {
		return err
	}
	l.seal()
	if err := l.Flush(); err != nil {
		return err
	}
	b, f := &backgroundSync{size: l.size, done: make(chan struct{})}, l.f
	l.syncing = b
	go func() {
		b.err = activity.FileErr(f.Sync)
		close(b.done)
		notify()
	}()
	return nil
}

// Syncing reports whether FinishSync would have to wait.
func (l *Log) Syncing() bool { return l.syncing != nil && !chans.IsClosed(l.syncing.done) }

// FinishSync waits for the fsync of StartSync, if there is one.
func (l *Log) FinishSync() error {
	b := l.syncing
	if b == nil {
		return nil
	}
	<-b.done
	l.syncing = nil
	if b.err != nil {
		l.broken = true
		return b.err
	}
	l.synced = b.size
	return nil
}
