package datasync

import (
	"context"
	"errors"
	"time"

	"clusternode/internal/admin/compare"
)

// Without a cutover, users stop their writers and then interrupt sync. No earlier report can cover their last writes:
// a pass may have read a key just before it changed. So sync catches up once more after the interrupt.

// catchUpLimit is how long the replication streams may take for that.
const catchUpLimit = 10 * time.Second

var errInterrupted = errors.New("interrupted")

// interrupt ends the sync at once, unless the main loop will catch up first.
func (y *Syncer) interrupt() {
	if !y.catchesUp.Load() {
		y.fail(nil)
	}
}

// catchUp returns nil when the target has all writes that the source has run so far.
func (y *Syncer) catchUp() error {
	if !y.catchesUp.Load() {
		return errors.New("the target had not caught up yet")
	}
	y.passes.stop()
	wait := y.catchUpWithStreams
	if y.from.Method == Scan {
		wait = y.catchUpByComparison
	}
	err := wait()
	if err == nil {
		err = y.syncDefinitions(true)
	}
	if err == nil { // A failover of the target may have lost what it had confirmed.
		_, err = y.poll()
	}
	if err == nil {
		err = y.requireExactTarget(y.ctx)
	}
	if y.ctx.Err() != nil {
		return context.Cause(y.ctx)
	}
	return err
}

func (y *Syncer) catchUpWithStreams() error {
	y.report.Step("Copying the last writes.")
	deadline := time.Now().Add(catchUpLimit)
	sources, err := y.poll()
	if err != nil {
		return err
	}
	for _, sh := range y.shards {
		source, err := sh.primaryIn(sources)
		if err != nil {
			return err
		}
		if _, err := sh.awaitOffset(source, deadline, catchUpLimit.String()); err != nil {
			return err
		}
		sh.engine.ending.Store(true)
	}
	ctx, cancel := context.WithTimeout(y.ctx, 2*catchUpLimit) // A shard with a backlog takes no job.
	defer cancel()
	y.recopyInexact(ctx, time.Now().Add(catchUpLimit))
	return nil
}

func (y *Syncer) catchUpByComparison() error {
	y.report.Step("Copying the last writes with one more pass. A second interrupt ends sync without them.")
	for _, sh := range y.shards {
		sh.engine.ending.Store(true)
	}
	if err := y.awaitScanners(y.ctx); err != nil {
		return err
	}
	copies := y.copies()
	if _, _, err := y.compare(y.ctx, compare.Live); err != nil {
		return err
	}
	if y.copies() != copies {
		return errors.New("a shard was copied again during the last pass")
	}
	return nil
}
