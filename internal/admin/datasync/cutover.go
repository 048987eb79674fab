package datasync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"clusternode/internal/admin/compare"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
)

const (
	// maxCutovers is how often the source is paused before sync gives up.
	maxCutovers = 3
	// drainPollInterval is the time between checks of the shards' offsets during the cutover.
	drainPollInterval = 2 * time.Millisecond
)

// Cutover describes a successful cutover.
type Cutover struct {
	Drain     time.Duration // from the start of the pause until the target was ready
	PauseEnds time.Time     // when the pause would end by itself; zero if the source could not be paused
	Refuses   bool          // the source refuses writes, and is no longer paused
	WatchEnds time.Time     // when Syncer.WatchSource ends; zero if it must not be called

	pause *sourcePause
	tails tails // with watchStream
}

// drain stops writes on the source and waits until the target has all of them. After an error the source is not paused.
func (y *Syncer) drain() (_ *sourcePause, err error) {
	y.passes.stop()
	if err := y.syncDefinitions(true); err != nil { // This fails before the pause if it can.
		return nil, err
	}
	var replicas []string
	if y.from.Pause {
		replicas = y.source.replicas(y.ctx)
	}
	sources, err := y.poll()
	if err != nil {
		return nil, err
	}
	p, err := y.stopWrites(sources)
	switch {
	case err != nil:
	case y.from.Method == Scan:
		err = y.drainByComparison(p, replicas)
	default:
		err = y.drainStreams(p, replicas)
	}
	if err != nil {
		y.resume(p)
	}
	return p, err
}

func (y *Syncer) drainStreams(p *sourcePause, replicas []string) error {
	writes, err := y.awaitOffsets(p)
	if err != nil {
		return cmp.Or(y.requireNoWrites(y.ctx, p), err)
	}
	y.pauseReplicas(p, replicas)
	if err := y.syncDefinitions(true); err != nil {
		return err
	}
	y.awaitQuietTime(p)
	for { // The drain is complete when another look finds no more writes.
		again, err := y.awaitOffsets(p)
		switch err = cmp.Or(y.requireNoWrites(y.ctx, p), err); {
		case err != nil || again == writes:
			return err
		case !y.from.Pause && p.counts == nil:
			return errWritersGoOn
		case !y.from.Pause: // The writes were expirations, which need not end.
			return nil
		}
		writes = again
	}
}

// awaitOffsets waits until each shard has applied the current offset of its primary, which must be a paused one. It
// returns the number of writes that all shards have applied.
func (y *Syncer) awaitOffsets(p *sourcePause) (writes int64, err error) {
	sources, err := y.poll()
	if err != nil {
		return 0, err
	}
	for _, sh := range y.shards {
		source, err := sh.primaryIn(sources)
		if err = cmp.Or(err, p.requireSamePrimary(source)); err != nil {
			return 0, err
		}
		applied, err := sh.awaitOffset(source, p.began.Add(y.drainLimit()), "half of --pause")
		if err != nil {
			return 0, err
		}
		writes += applied
	}
	return writes, nil
}

// awaitOffset waits until the shard has applied a primary's offset, and returns its number of writes. limit describes
// the deadline.
func (sh *syncShard) awaitOffset(source primary, deadline time.Time, limit string) (writes int64, err error) {
	for ; ; time.Sleep(drainPollInterval) {
		switch st := sh.engine.Status(); {
		case sh.y.ctx.Err() != nil:
			return 0, context.Cause(sh.y.ctx)
		case st.State() != Streaming || st.ReplicationID != source.replID:
			return 0, Transient(fmt.Errorf("the shard with slots %s lost a connection", shortSlots(&sh.slots)))
		case time.Now().After(deadline):
			return 0, Transient(errors.New("the target did not catch up within " + limit))
		case st.Applied >= source.offset && st.Pending == 0:
			return st.Writes, nil
		}
	}
}

// drainLimit is how long the replication streams may take to reach the target.
func (y *Syncer) drainLimit() time.Duration {
	if y.from.Pause {
		return y.o.Pause / 2
	}
	return y.o.Pause/2 + quietTime
}

// drainByComparison makes a pass in which every key must end up equal.
func (y *Syncer) drainByComparison(p *sourcePause, replicas []string) error {
	ctx, stop := y.keepPaused(y.ctx, p)
	defer stop()
	y.report.Notice("Comparing all keys. Writes on the source must stay stopped.")
	if err := y.awaitScanners(ctx); err != nil {
		return err
	}
	unseen := !y.from.Pause && p.counts == nil // Then only the data can show that writers go on.
	if !unseen {
		y.awaitQuietTime(p)
	}
	if err := y.requireNoWrites(ctx, p); err != nil { // This spares a comparison that cannot succeed.
		return err
	}
	err := y.requireEqual(ctx, compare.Final, unseen)
	if err == nil && unseen {
		netx.Sleep(ctx.Done(), quietTime)
		err = y.requireEqual(ctx, compare.Unchanged, unseen)
	}
	if err = cmp.Or(context.Cause(ctx), y.requireNoWrites(ctx, p), err); err != nil {
		return err
	}
	if err := y.syncDefinitions(true); err != nil {
		return err
	}
	y.pauseReplicas(p, replicas)
	sources, err := y.poll()
	if err != nil {
		return err
	}
	return y.confirmComparison(ctx, p, sources)
}

// awaitScanners waits for the copies that are under way. From then on, a scanner copies only what the last comparison
// asks for.
func (y *Syncer) awaitScanners(ctx context.Context) error {
	for _, sh := range y.shards {
		if err := sh.engine.do(ctx, func(*copier) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}

func (y *Syncer) requireEqual(ctx context.Context, mode compare.Mode, mayBeWritten bool) error {
	_, result, err := y.compare(ctx, mode)
	if err != nil || result.Count == 0 {
		return err
	}
	first := result.Differences[0]
	if mayBeWritten {
		return fmt.Errorf("%w, it seems. Key %.100q in database %d differs: %s", errWritersGoOn, *first.Key, *first.DB, first.Detail)
	}
	return fmt.Errorf("the comparison found %s that a new copy did not remove. The first is key %.100q in database %d: %s",
		errtext.Count(result.Count, "difference"), *first.Key, *first.DB, first.Detail)
}

// confirmComparison verifies that both sides are still what was compared, and gives the operator a whole pause.
func (y *Syncer) confirmComparison(ctx context.Context, p *sourcePause, sources []primary) error {
	for _, sh := range y.shards {
		source, err := sh.primaryIn(sources)
		if err = cmp.Or(err, p.requireSamePrimary(source)); err != nil {
			return err
		}
		if sh.engine.Status().State() != Streaming || y.copies() != p.copies {
			return Transient(errors.New("a shard lost a connection during the comparison"))
		}
	}
	if err := y.renew(ctx, p); err != nil {
		return Transient(err)
	}
	return y.requireNoWrites(ctx, p)
}

// finishCutover releases the target, and verifies that neither side has changed since the drain.
func (y *Syncer) finishCutover(p *sourcePause) (*Cutover, error) {
	ctx := context.WithoutCancel(y.ctx)
	y.recopyInexact(y.ctx, p.began.Add(y.drainLimit()))
	y.stopShards()
	err := y.requireExactTarget(ctx)
	err = errors.Join(err, y.release(ctx))
	refuses := false
	if err == nil {
		refuses = y.closeSource(ctx, p)
		err = y.verifyDrained(ctx, p)
	}
	if err == nil && y.from.Pause && time.Now().After(p.ends) {
		err = errors.New("the pause ended before the target was ready: use a longer --pause")
	}
	if err != nil {
		y.reopenSource(ctx, p)
		y.resume(p)
		return nil, fmt.Errorf("the cutover failed: %w\nKeep the clients on the source. To start again, run sync with --replace", err)
	}
	c := &Cutover{Drain: time.Since(p.began), PauseEnds: p.ends, Refuses: refuses, pause: p}
	if y.watch == watchStream {
		c.tails = y.newTails(ctx)
	}
	remaining := max(time.Until(p.ends), 0)
	if refuses {
		y.resume(p) // The writes that wait now get their error.
		remaining = 0
	}
	if watch := y.watchTime(refuses); watch > 0 {
		c.WatchEnds = time.Now().Add(remaining + watch)
	}
	return c, nil
}

func (y *Syncer) verifyDrained(ctx context.Context, p *sourcePause) error {
	if cause := context.Cause(y.ctx); !errors.Is(cause, context.Canceled) {
		return cause
	}
	sources, err := y.source.awaitPrimaries(ctx)
	if err != nil {
		return err
	}
	targets, err := y.target.awaitPrimaries(ctx)
	if err != nil {
		return err
	}
	for _, sh := range y.shards {
		used := sh.connections()
		source, err := sh.primaryIn(sources)
		switch {
		case err != nil:
			return err
		case used.status.State() != Streaming || used.status.ReplicationID != source.replID:
			return fmt.Errorf("the shard with slots %s failed over or lost a connection during the pause", shortSlots(&sh.slots))
		}
		if err := sh.followTarget(used, targets); err != nil {
			return err
		}
	}
	if y.from.Method == Scan {
		return y.confirmComparison(ctx, p, sources)
	}
	return y.requireNoWrites(ctx, p)
}
