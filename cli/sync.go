package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/datasync"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
)

var syncVerb = verb{
	name: "sync", args: "HOST:PORT", least: 1, most: 1,
	summary: "Copy a running cluster or server, and replicate its writes",
	story: `Copies the keys, TTLs and function libraries of the source into the empty
cluster at HOST:PORT, and then replicates its writes until interrupted. Either
side may be Redis 7.0 or later, Valkey or clusternode, with any number of
shards. It continues after lost connections and failovers. Do not reshard the
source or write to the target meanwhile.

With --cutover it asks again when the target has caught up. Then it pauses
writes on the source, applies the last ones, and says when to switch clients.
--yes answers both questions, so the pause starts without further notice.

Before it copies, it checks the target's memory and the commands that the
cutover needs. If it is killed, the next sync restores the target's settings.

The source's data is buffered in $TMPDIR. The --from-* options apply to the
source, and the other connection options to the target.`,
	example: "clusternode cluster sync 10.0.0.4:7000 --from old.example:6379 --cutover",
	options: slices.Concat([]string{"from", "cutover", "pause", "replace", "yes"}, sourceOptions),
	means: map[string][2]string{
		"from":    {"HOST:PORT", "any node of the source cluster, or a standalone primary"},
		"replace": {"", "delete the keys and function libraries that the target has"},
		"yes":     {"", "do not ask before the copy or the cutover"},
	},
	run: runSync,
}

const (
	// syncPollInterval is the time between two looks at both sides.
	syncPollInterval = 250 * time.Millisecond
	// caughtUpBytes is the lag below which a shard has caught up.
	caughtUpBytes = 1 << 20
)

// syncer is one run of sync.
type syncer struct {
	s      *session
	source *side
	target *syncTarget
	shards []*syncShard
	report *syncReport

	warnings []string // of the checks, about the cutover

	ctx        context.Context // ends with an interrupt, the first error or stopShards
	fail       context.CancelCauseFunc
	running    sync.WaitGroup
	wake       chan struct{} // ends the wait for the next look
	staleFuncs atomic.Bool   // the function libraries have to be compared
}

func runSync(s *session) (any, error) {
	switch {
	case s.o.from == "":
		return nil, topology.Usagef("--from HOST:PORT is required: specify a node of the source")
	case s.o.pause != 0 && !s.o.cutover:
		return nil, topology.Usagef("--pause requires --cutover")
	}
	s.o.pause = cmp.Or(s.o.pause, time.Minute)
	y := &syncer{s: s, wake: make(chan struct{}, 1)}
	y.ctx, y.fail = context.WithCancelCause(client.WithRetries(s.Ctx, &client.RetryPolicy{})) // Polls must not wait for a node.
	defer y.close()
	question, err := y.prepare()
	if err != nil {
		return nil, err
	}
	if err := s.confirm(question); err != nil {
		return nil, err
	}
	if err := y.recheck(); err != nil {
		return nil, err
	}
	y.report = &syncReport{out: s.out, shards: y.shards, warnings: y.warnings}
	if s.out.json {
		for _, text := range y.warnings {
			y.report.notice(text)
		}
	}
	for _, sh := range y.shards {
		y.running.Go(func() {
			if err := sh.engine.Run(y.ctx); err != nil {
				y.fail(fmt.Errorf("shard with slots %s: %w", shortSlots(&sh.slots), err))
			}
		})
	}
	if err := y.run(); err != nil {
		y.report.failed(err)
		return nil, err
	}
	return nil, nil
}

// warn prints a warning now, and again when sync ends.
func (y *syncer) warn(text string) {
	y.warnings = append(y.warnings, safetext.HideCredentials(text))
	y.s.out.warning(text)
}

func (y *syncer) close() {
	y.fail(nil)
	if y.source != nil {
		y.source.close()
	}
	if y.target != nil {
		y.target.close()
	}
}

// run replicates until the cutover, an interrupt or an error, and restores the target's settings.
func (y *syncer) run() error {
	paused, err := y.replicate()
	if err == nil {
		return y.finishCutover(paused)
	}
	err = cmp.Or(context.Cause(y.ctx), err)
	y.stopShards()
	copied := !slices.ContainsFunc(y.shards, func(sh *syncShard) bool { return sh.engine.Status().State() != datasync.Streaming })
	releaseErr := y.target.release(context.WithoutCancel(y.ctx), y.shards, y.report.notice)
	const restart = "To start again, run sync with --replace"
	switch {
	case y.s.Ctx.Err() == nil:
		return errors.Join(fmt.Errorf("%w\nThe target is incomplete, and the source's data is unchanged. %s", err, restart), releaseErr)
	case !copied:
		return errors.Join(errors.New("interrupted before all shards were copied. "+restart), releaseErr)
	case releaseErr != nil:
		return releaseErr
	}
	y.report.stopped("Stopped. Later writes to the source are not copied. " + restart + ".")
	return nil
}

func (y *syncer) stopShards() {
	y.fail(nil)
	y.running.Wait()
}

// replicate watches the shards. It returns without an error when the source is paused and the target has all writes.
func (y *syncer) replicate() (*sourcePause, error) {
	var answer <-chan bool
	announced, wanted, failures := false, y.s.o.cutover && y.s.o.yes, 0
	listed, obstacle := y.target.accepts.ImportMode, ""
	for {
		select {
		case <-y.ctx.Done():
			return nil, context.Cause(y.ctx)
		case wanted = <-answer:
			if !wanted {
				return nil, errors.New("there was no cutover, because the answer was not yes")
			}
		case <-y.wake:
		case <-time.After(syncPollInterval):
		}
		_, err := y.poll()
		if err == nil {
			err = y.syncFunctions(false)
		}
		if err != nil && !datasync.IsTransient(err) {
			return nil, err
		}
		y.report.progress(answer != nil && !wanted)
		if err != nil && announced && wanted && err.Error() != obstacle {
			obstacle = err.Error()
			y.report.notice("The cutover has to wait: " + obstacle)
		}
		if err != nil || slices.ContainsFunc(y.shards, (*syncShard).lags) {
			continue
		}
		if !announced {
			announced = true
			y.report.synced()
			if y.s.o.cutover && !wanted {
				answer = y.ask("Pause writes on the source and cut over?")
			}
		}
		if wanted && !listed {
			listed = true
			y.report.notice("Listing the target's keys with TTLs, to shorten the pause.")
			if err := y.target.listShifted(y.ctx); err != nil && y.ctx.Err() == nil {
				y.report.notice(fmt.Sprintf("The pause will include a scan of the target: %v", err))
			}
			continue // The lag may have grown.
		}
		if wanted && y.s.out.outLost.Load() {
			return nil, errors.New("there was no cutover, because standard output is closed and could not say when to switch the clients")
		}
		if wanted {
			paused, err := y.drain()
			if failures++; !datasync.IsTransient(err) || failures == maxCutovers || y.ctx.Err() != nil {
				return paused, err
			}
			y.report.notice(fmt.Sprintf("The cutover will be tried again: %v", err))
		}
	}
}

// ask is like session.confirm, but does not wait for the answer.
func (y *syncer) ask(question string) <-chan bool {
	y.report.prompt(question + " (yes or no): ")
	answer := make(chan bool, 1)
	go func() {
		line, _ := y.s.readLine() // The end of the input is not yes.
		word := strings.ToLower(strings.TrimSpace(line))
		answer <- word == "yes" || word == "y"
	}()
	return answer
}

// poll looks at both sides, makes the shards follow failovers, and returns the source's primaries. The error is
// transient while a side is unavailable or a shard is affected by a failover.
func (y *syncer) poll() ([]primary, error) {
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
	changed := errors.Join(sourceErr, targetErr)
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
	return sources, datasync.Transient(changed)
}

// retryable marks an error as transient, unless it is an error reply that a new attempt would get again.
func retryable(err error) error {
	if reply := client.ErrorReply(err); reply != "" && !client.IsTransientReply(reply) && !client.IsTemporaryReply(reply) {
		return err
	}
	return datasync.Transient(err)
}
