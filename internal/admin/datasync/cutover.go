package datasync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/units"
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
	PauseEnds time.Time     // when the source accepts writes again
}

// sourcePause is a CLIENT PAUSE on nodes of the source.
type sourcePause struct {
	addrs       []string
	began, ends time.Time // No node resumes before ends.
}

// drain pauses writes on the source and waits until the target has all of them. After an error the source is not paused.
func (y *Syncer) drain() (_ *sourcePause, err error) {
	if err := y.syncDefinitions(true); err != nil { // This fails before the pause if it can.
		return nil, err
	}
	replicas := y.source.replicas(y.ctx)
	sources, err := y.poll()
	if err != nil {
		return nil, err
	}
	p := &sourcePause{began: time.Now()}
	p.ends = p.began.Add(y.o.Pause)
	defer func() {
		if err != nil {
			y.unpause(p)
		}
	}()
	if err := y.pause(p, primaryAddrs(sources)); err != nil {
		return nil, retryable(fmt.Errorf("cannot pause writes on the source: %w", err))
	}
	writes, err := y.awaitOffsets(p, sources)
	if err != nil {
		return nil, err
	}
	// A replica that is promoted during the pause must not accept writes either. Redis applies no writes on a paused
	// replica, so the replicas are paused last.
	if err := y.pause(p, replicas); err != nil {
		y.report.Notice(fmt.Sprintf("A replica of the source is not paused, and would accept writes after a failover: %v", err))
	}
	if err := y.syncDefinitions(true); err != nil {
		return nil, err
	}
	for { // The drain is complete when another look finds no more writes.
		again, err := y.awaitOffsets(p, sources)
		if err != nil || again == writes {
			return p, err
		}
		writes = again
	}
}

func (y *Syncer) pause(p *sourcePause, addrs []string) error {
	p.addrs = append(p.addrs, addrs...)
	return y.source.each(y.ctx, addrs, func(c *client.Conn) error {
		_, err := c.Do("CLIENT", "PAUSE", strconv.FormatInt(y.o.Pause.Milliseconds(), 10), "WRITE")
		return err
	})
}

func (y *Syncer) unpause(p *sourcePause) {
	slices.Sort(p.addrs)
	addrs := slices.Compact(p.addrs)
	err := y.retry(func() error {
		return y.source.each(context.WithoutCancel(y.ctx), addrs, func(c *client.Conn) error {
			_, err := c.Do("CLIENT", "UNPAUSE")
			return err
		})
	})
	if err != nil {
		y.report.Notice(fmt.Sprintf("Writes on the source may stay paused until %s: %v", units.FormatLocalSecond(p.ends), err))
	}
}

// awaitOffsets waits until each shard has applied the current offset of its primary, which must be a paused one. It
// returns the number of writes that all shards have applied.
func (y *Syncer) awaitOffsets(p *sourcePause, paused []primary) (writes int64, err error) {
	sources, err := y.poll()
	if err != nil {
		return 0, err
	}
	for _, sh := range y.shards {
		source, err := sh.primaryIn(sources)
		if err != nil {
			return 0, err
		}
		if !slices.ContainsFunc(paused, func(old primary) bool { return old.runID == source.runID && old.replID == source.replID }) {
			return 0, Transient(fmt.Errorf("%s became a primary of the source during the pause", source.addr))
		}
		for {
			st := sh.engine.Status()
			switch {
			case y.ctx.Err() != nil:
				return 0, context.Cause(y.ctx)
			case st.State() != Streaming || st.ReplicationID != source.replID:
				return 0, Transient(fmt.Errorf("the shard with slots %s lost a connection during the pause", shortSlots(&sh.slots)))
			case time.Since(p.began) > y.o.Pause/2:
				return 0, Transient(errors.New("the target did not catch up within half of --pause"))
			}
			if st.Applied >= source.offset {
				writes += st.Writes
				break
			}
			time.Sleep(drainPollInterval)
		}
	}
	return writes, nil
}

// finishCutover releases the target, and verifies that neither side has changed since the drain.
func (y *Syncer) finishCutover(p *sourcePause) (*Cutover, error) {
	y.stopShards()
	ctx := context.WithoutCancel(y.ctx)
	y.recopyInexact(ctx, p)
	err := y.target.release(ctx, y.shards, y.report.Notice)
	if err == nil {
		err = y.verifyDrained(ctx)
	}
	if err == nil && time.Now().After(p.ends) {
		err = errors.New("the pause ended before the target was ready: use a longer --pause")
	}
	if err != nil {
		y.unpause(p)
		return nil, fmt.Errorf("the cutover failed: %w\nKeep the clients on the source. To start again, run sync with --replace", err)
	}
	return &Cutover{Drain: time.Since(p.began), PauseEnds: p.ends}, nil
}

func (y *Syncer) verifyDrained(ctx context.Context) error {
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
	return nil
}
