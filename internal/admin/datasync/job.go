package datasync

import (
	"context"
	"fmt"
	"time"
)

// job is work that the Syncer has a shard's applier do, between other commands for the target.
type job struct {
	work func(*copier) error
	done chan<- error
}

// run returns when the target has confirmed the job's commands.
func (j job) run(k *copier) error {
	if err := j.work(k); err != nil {
		return err
	}
	return k.out.wait()
}

// do runs a job. The shard must have finished its first copy.
func (s *Shard) do(ctx context.Context, work func(*copier) error) error {
	done := make(chan error, 1)
	for jobs := s.jobs; ; {
		select {
		case jobs <- job{work, done}:
			jobs = nil
		case err := <-done:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(retryInterval):
			if jobs != nil && s.Status().State() != Streaming {
				return Transient(fmt.Errorf("the shard with slots %s has lost a connection", shortSlots(s.slots)))
			}
		}
	}
}

// pace waits for the throttle.
func (a *applier) pace() error {
	for wait := a.throttle.delay(); wait > 0 && a.ctx.Err() == nil; wait = a.throttle.delay() {
		a.out.keepAlive()
		time.Sleep(min(wait, roundInterval))
	}
	a.out.keepAlive()
	return context.Cause(a.ctx)
}
