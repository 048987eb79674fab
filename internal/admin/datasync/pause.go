package datasync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/encoding/units"
	"clusternode/internal/netx"
)

// quietTime is how long at least a source that cannot be paused must run no write.
const quietTime = 2 * time.Second

var (
	errLapsed = errors.New("the pause of the source has lapsed: use a longer --pause")
	// errWritersGoOn is in the chain of the error for writes to a source that cannot be paused.
	errWritersGoOn = errors.New("clients still write to the source")
)

// sourcePause is the time in which the source takes no writes. That is a CLIENT PAUSE, or, if the source withholds it,
// the word of the operator.
type sourcePause struct {
	primaries []primary
	began     time.Time
	copies    int         // of all shards, when it began
	counts    writeCounts // nil if they are not needed or not known
	addrs     []string    // of all paused nodes
	refusing  []string    // the nodes on which this cutover has turned on the refusal of writes

	mu   sync.Mutex // guards ends, and is held while the pause is renewed
	ends time.Time  // No primary resumes before this. It is zero without CLIENT PAUSE.
}

// stopWrites pauses the primaries if it can. The caller must call resume unless the cutover succeeds, also after an error.
func (y *Syncer) stopWrites(sources []primary) (p *sourcePause, err error) {
	p = &sourcePause{primaries: sources, began: time.Now(), copies: y.copies()}
	if y.from.Pause {
		p.ends = p.began.Add(y.o.Pause)
	}
	if err := y.pause(p, primaryAddrs(sources)); err != nil {
		return p, retryable(fmt.Errorf("cannot pause writes on the source: %w", err))
	}
	for _, sh := range y.shards {
		sh.engine.throttle.lift(true)
	}
	if y.from.Method == Scan || !y.from.Pause || y.watch == watchCounters {
		p.counts, err = y.countWrites(y.ctx, primaryAddrs(sources))
	}
	return p, err
}

func (y *Syncer) copies() (n int) {
	for _, sh := range y.shards {
		n += sh.engine.Status().Copies
	}
	return n
}

func (y *Syncer) pause(p *sourcePause, addrs []string) error {
	if !y.from.Pause {
		return nil
	}
	p.addrs = append(p.addrs, addrs...)
	return y.sendPause(y.ctx, addrs)
}

func (y *Syncer) sendPause(ctx context.Context, addrs []string) error {
	return y.source.each(ctx, addrs, func(c *client.Conn) error {
		_, err := c.Do("CLIENT", "PAUSE", strconv.FormatInt(y.o.Pause.Milliseconds(), 10), "WRITE")
		return err
	})
}

// pauseReplicas keeps a replica that is promoted during the pause from accepting writes. Redis applies no writes on a
// paused replica, so it must come last.
func (y *Syncer) pauseReplicas(p *sourcePause, replicas []string) {
	if err := y.pause(p, replicas); err != nil {
		y.report.Notice(fmt.Sprintf("A replica of the source is not paused, and would accept writes after a failover: %v", err))
	}
}

// renew starts the pause of the primaries anew. It returns errLapsed if they may have taken writes before that.
func (y *Syncer) renew(ctx context.Context, p *sourcePause) error {
	if !y.from.Pause {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	sent := time.Now()
	if sent.After(p.ends) {
		return errLapsed
	}
	err := y.sendPause(ctx, primaryAddrs(p.primaries))
	switch {
	case time.Now().After(p.ends):
		return errLapsed
	case err != nil:
		return fmt.Errorf("cannot renew the pause of the source: %w", err)
	}
	p.ends = sent.Add(y.o.Pause)
	return nil
}

// keepPaused renews the pause until stop is called. The context ends if the pause lapses.
func (y *Syncer) keepPaused(parent context.Context, p *sourcePause) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for y.from.Pause && netx.Sleep(ctx.Done(), y.o.Pause/4) {
			if err := y.renew(ctx, p); errors.Is(err, errLapsed) { // After another error there may be time to try again.
				cancel(Transient(err))
			}
		}
	})
	return ctx, func() { cancel(nil); renewing.Wait() }
}

// resume ends the pause.
func (y *Syncer) resume(p *sourcePause) {
	for _, sh := range y.shards {
		sh.engine.throttle.lift(false)
	}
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

// awaitQuietTime gives writers that were not stopped the time to show themselves.
func (y *Syncer) awaitQuietTime(p *sourcePause) {
	if !y.from.Pause {
		netx.Sleep(y.ctx.Done(), time.Until(p.began.Add(quietTime)))
	}
}

// requireNoWrites fails if the source's counters show a write since the pause began.
func (y *Syncer) requireNoWrites(ctx context.Context, p *sourcePause) error {
	if p.counts == nil {
		return nil
	}
	counts, err := y.countWrites(ctx, primaryAddrs(p.primaries))
	if err != nil {
		return err
	}
	switch write := y.writesBetween(p.counts, counts, y.from.Pause); {
	case write == "":
		return nil
	case y.from.Pause:
		return Transient(fmt.Errorf("the pause has lapsed, perhaps through CLIENT UNPAUSE: %s", write))
	default:
		return fmt.Errorf("%w: %s", errWritersGoOn, write)
	}
}

// requireSamePrimary fails after a failover or restart of the source during the pause.
func (p *sourcePause) requireSamePrimary(source primary) error {
	same := func(old primary) bool { // A service may hide both IDs.
		return old.runID == source.runID && old.replID == source.replID && (old.replID != "" || old.addr == source.addr)
	}
	if !slices.ContainsFunc(p.primaries, same) {
		return Transient(fmt.Errorf("%s became a primary of the source during the pause", source.addr))
	}
	return nil
}
