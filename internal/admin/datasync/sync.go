package datasync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/sys/chans"
)

// Options say what a [Syncer] copies and how it ends.
type Options struct {
	Source, Target string // the address of any node of each side
	SourceWho      client.Credentials
	Replace        bool // delete the target's data
	// Databases, unless it is empty, limits the sync to these databases. The target keeps its other data.
	Databases topology.DatabaseMap
	// Scope names the tenants. The numbers in Databases are those that their clients see.
	Scope       topology.Scope
	NoFunctions bool // leave out function libraries
	// AllowMissingIndexes lets sync succeed although a search index cannot be copied.
	AllowMissingIndexes bool

	Method              Method
	Rate                int  // keys per second that are read from a shard; 0 for no limit
	EnableNotifications bool // allows a change of the source's notify-keyspace-events

	Cutover   bool
	AskAgain  bool          // if the writers have not stopped; otherwise sync fails
	Confirmed bool          // cut over without Reporter.AskCutover
	Pause     time.Duration // of writes on the source, at the cutover
	// WatchSource is how long [Syncer.WatchSource] runs after the pause has ended. If it is nil, only a source that
	// does not refuse writes is watched, for DefaultWatch.
	WatchSource *time.Duration

	Retries  *client.RetryPolicy // for the checks, and for ending the pause
	Settings *topology.SettingLog
	// ExplainSource adapts the advice in an error of the source, and ExplainSourceReply only that in an error reply.
	// Both return nil for nil.
	ExplainSource, ExplainSourceReply func(error) error
}

const (
	// syncPollInterval is the time between two looks at both sides.
	syncPollInterval = 250 * time.Millisecond
	// caughtUpBytes is the lag below which a shard has caught up.
	caughtUpBytes = 1 << 20
)

// Syncer is one run of sync. Call Prepare, then Run, and finally Close.
type Syncer struct {
	s      *topology.Access
	o      Options
	source *side
	from   Source
	target *syncTarget
	shards []*syncShard
	report Reporter

	sourceSettings changedSettings
	passes         passes
	countsWrites   bool // the source has statistics that show writes
	movesWhole     bool // no database or tenant stays on the source
	watch          watchMethod

	mu          sync.Mutex // guards differences, skipped and warnings
	differences []Difference
	skipped     [][2]string // commands, and why
	warnings    []string    // those of the checks about the cutover, and one for each difference

	catchesUp atomic.Bool // an interrupt leaves the shards running; see interrupt.go

	ctx         context.Context // ends with the first error, stopShards or interrupt
	fail        context.CancelCauseFunc
	running     sync.WaitGroup
	wake        chan struct{}       // ends the wait for the next look
	staleFuncs  atomic.Bool         // the function libraries have to be compared
	funcsReadAt time.Time           // when the main loop last read them
	copiedFuncs topology.LibrarySet // what it last copied to a target that is no tenant
	indexes     indexCopy
}

// New returns a Syncer that reaches the target through a. It describes both sides to a.Note, which must be set.
func New(a *topology.Access, o Options, report Reporter) *Syncer {
	y := &Syncer{s: a, o: o, report: report, wake: make(chan struct{}, 1)}
	y.sourceSettings = changedSettings{name: "source", log: o.Settings, warn: report.Notice}
	y.passes.wanted = make(chan struct{}, 1)
	y.indexes.warned = map[string]bool{}
	ctx := client.WithRetries(context.WithoutCancel(a.Ctx), &client.RetryPolicy{}) // Polls must not wait for a node.
	y.ctx, y.fail = context.WithCancelCause(ctx)
	context.AfterFunc(a.Ctx, y.interrupt)
	return y
}

// Close closes the connections to both sides.
func (y *Syncer) Close() {
	y.fail(nil)
	if y.source != nil {
		y.source.close()
	}
	if y.target != nil {
		y.target.close()
	}
}

// Run replicates until the cutover, an interrupt or an error, and restores the target's settings. It returns nil, nil
// if it was interrupted after all shards had been copied. Without Options.Cutover, the target then has all writes from
// before the interrupt.
func (y *Syncer) Run() (*Cutover, error) {
	for _, sh := range y.shards {
		y.running.Go(func() {
			if err := sh.engine.Run(y.ctx); err != nil {
				y.fail(fmt.Errorf("shard with slots %s: %w", shortSlots(&sh.slots), err))
			}
		})
	}
	paused, err := y.replicate()
	if err == nil {
		return y.finishCutover(paused)
	}
	err = cmp.Or(context.Cause(y.ctx), err)
	interrupted := y.s.Ctx.Err() != nil
	var behind error
	if interrupted && !y.o.Cutover {
		behind = y.catchUp()
	}
	y.stopShards()
	copied := !slices.ContainsFunc(y.shards, func(sh *syncShard) bool { return sh.engine.Status().State() != Streaming })
	releaseErr := y.release(context.WithoutCancel(y.ctx))
	const restart = "To start again, run sync with --replace"
	switch {
	case !interrupted:
		return nil, errors.Join(fmt.Errorf("%w\nThe target is incomplete, and the source's data is unchanged. %s", err, restart), releaseErr)
	case y.from.Method == PSYNC && slices.ContainsFunc(y.shards, func(sh *syncShard) bool { return sh.engine.Status().Pending > 0 }):
		return nil, errors.Join(errors.New("interrupted while keys waited to be copied again, so the target lacks earlier writes. "+restart), releaseErr)
	case !copied:
		return nil, errors.Join(errors.New("interrupted before all shards were copied. "+restart), releaseErr)
	case behind != nil:
		err = fmt.Errorf("interrupted, and the target may lack the last writes: %w\n%s", behind, restart)
		return nil, errors.Join(err, releaseErr)
	}
	return nil, errors.Join(y.requireIndexes(), releaseErr)
}

func (y *Syncer) stopShards() {
	y.fail(nil)
	y.passes.stop()
	y.running.Wait()
}

// release restores the settings of both sides. The shards must have stopped.
func (y *Syncer) release(ctx context.Context) error {
	return errors.Join(y.target.release(ctx, y.shards), y.sourceSettings.restore(ctx, y.source))
}

func (y *Syncer) wakeUp() { chans.Notify(y.wake) }

// replicate watches the shards. It returns without an error when the source is paused and the target has all writes.
func (y *Syncer) replicate() (*sourcePause, error) {
	var answer <-chan bool
	announced, offered, wanted, failures := false, !y.o.Cutover, y.o.Cutover && y.o.Confirmed, 0
	listed, obstacle := !y.target.accepts.shiftsTTLs(), ""
	for {
		select {
		case <-y.ctx.Done():
			return nil, context.Cause(y.ctx)
		case <-y.s.Ctx.Done():
			return nil, errInterrupted
		case wanted = <-answer:
			if !wanted {
				return nil, errors.New("there was no cutover, because the answer was not yes")
			}
		case <-y.wake:
		case <-time.After(syncPollInterval):
		}
		_, err := y.poll()
		if err == nil {
			err = y.syncDefinitions(false)
		}
		if err != nil && !IsTransient(err) {
			return nil, err
		}
		y.report.Progress(answer != nil && !wanted)
		if err != nil && announced && wanted && err.Error() != obstacle {
			obstacle = err.Error()
			y.report.Notice("The cutover has to wait: " + obstacle)
		}
		if err != nil || slices.ContainsFunc(y.shards, (*syncShard).lags) {
			continue
		}
		if !announced {
			announced = true
			y.catchesUp.Store(!y.o.Cutover)
			y.report.Synced()
		}
		y.startPasses()
		if !offered {
			offered = y.showOutage()
			if !offered {
				continue
			}
			if !wanted {
				answer = y.report.AskCutover(y.from.Pause)
			}
		}
		if wanted && !listed {
			listed = true
			y.report.Step("Listing the target's keys with TTLs, to shorten the pause.")
			if err := y.target.listShifted(y.ctx); err != nil && y.ctx.Err() == nil {
				y.report.Notice(fmt.Sprintf("The pause will include a scan of the target: %v", err))
			}
			continue // The lag may have grown.
		}
		if wanted && y.report.OutputLost() {
			return nil, errors.New("there was no cutover, because standard output is closed and could not say when to switch the clients")
		}
		if wanted {
			paused, err := y.drain()
			if errors.Is(err, errWritersGoOn) && y.o.AskAgain {
				y.report.Notice(fmt.Sprintf("The cutover has failed: %v. Keep the clients on the source. Sync continues.", err))
				wanted, answer = false, y.report.AskCutover(y.from.Pause)
				continue
			}
			if failures++; !IsTransient(err) || failures == maxCutovers || y.ctx.Err() != nil {
				return paused, err
			}
			y.report.Notice(fmt.Sprintf("The cutover will be tried again: %v", err))
		}
	}
}

// showOutage reports false if it is too early to offer the cutover.
func (y *Syncer) showOutage() bool {
	estimate, known := y.outage()
	if known {
		y.report.Outage(estimate)
	}
	return known || y.from.Method == PSYNC
}

// poll looks at both sides, makes the shards follow failovers, and returns the source's primaries. The error is
// transient while a side is unavailable or a shard is affected by a failover.
func (y *Syncer) poll() ([]primary, error) {
	before := make([]shardConnections, len(y.shards))
	for i, sh := range y.shards {
		before[i] = sh.connections()
	}
	var sources, targets []primary
	var sourceErr, targetErr error
	var both sync.WaitGroup
	both.Go(func() { targets, targetErr = y.target.primaries(y.ctx) })
	sources, sourceErr = y.source.primaries(y.ctx)
	both.Wait()
	evictions := y.target.checkEvictions(y.ctx, targets, false)
	if evictions != nil && !IsTransient(evictions) {
		return nil, evictions
	}
	writes := y.requireNoTargetWrites(y.ctx, targets, false)
	if writes != nil && !IsTransient(writes) {
		return nil, writes
	}
	changed := errors.Join(sourceErr, targetErr, evictions, writes)
	for i, sh := range y.shards {
		if sourceErr == nil {
			p, err := sh.primaryIn(sources)
			if err != nil {
				return nil, err
			}
			changed = errors.Join(changed, sh.followSource(before[i], p))
		}
		if targetErr == nil {
			changed = errors.Join(changed, sh.followTarget(before[i], targets))
		}
	}
	return sources, Transient(changed)
}

// requireExactTarget is the last check for writes of the target's clients. It precedes the restoration of TTLs.
func (y *Syncer) requireExactTarget(ctx context.Context) error {
	targets, err := y.target.awaitPrimaries(ctx)
	if err != nil {
		return err
	}
	return y.retry(func() error { return y.requireNoTargetWrites(ctx, targets, true) })
}

// retry runs a step again after a temporary error.
func (y *Syncer) retry(step func() error) error { return y.o.Retries.Run(y.o.Retries.Wait, step) }

// retryable marks an error as transient, unless it is an error reply that a new attempt would get again.
func retryable(err error) error {
	if errors.As(err, new(fatal)) {
		return err
	}
	if reply := client.ErrorReply(err); reply != "" && !client.IsTransientReply(reply) && !client.IsTemporaryReply(reply) {
		return err
	}
	return Transient(err)
}
