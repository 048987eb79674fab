package datasync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/netx"
)

// DefaultWatch is how long a source that accepts writes is watched after the pause. Writes that have waited for the
// pause run at its end, so this only adds time for clients that write now and then.
const DefaultWatch = 10 * time.Second

// watchMethod is how sync notices writes to the copied databases of the source after the cutover.
type watchMethod int

const (
	watchNothing  watchMethod = iota
	watchCounters             // INFO commandstats, which counts the writes to all databases together
	watchStream               // the replication stream
)

// checkWatch chooses the method, and refuses Options.WatchSource if there is none.
func (y *Syncer) checkWatch(sources, _ []syncNode) error {
	asked := y.o.WatchSource != nil
	if !y.o.Cutover || asked && *y.o.WatchSource == 0 {
		return nil
	}
	counts, err := y.countWrites(y.ctx, nodeAddrs(sources))
	hasOtherKeys := slices.ContainsFunc(sources, func(n syncNode) bool { return n.otherKeys > 0 })
	switch {
	case err != nil:
		return y.o.ExplainSourceReply(err)
	case y.from.Method == PSYNC && (counts == nil || !y.movesWhole):
		y.watch = watchStream
	case counts != nil && (asked || !hasOtherKeys):
		y.watch = watchCounters
	case asked:
		return errors.New("--watch-source needs INFO commandstats or PSYNC, which the source withholds: omit the option")
	case counts != nil:
		y.s.Note("The source is not watched after the cutover. Without PSYNC, writes to its other databases would count too.")
	default:
		y.s.Note("The source is not watched after the cutover, because that needs INFO commandstats or PSYNC.")
	}
	return nil
}

// watchTime returns how long the source is watched after the pause.
func (y *Syncer) watchTime(refuses bool) time.Duration {
	switch {
	case y.watch == watchNothing:
		return 0
	case y.o.WatchSource != nil:
		return *y.o.WatchSource
	case refuses:
		return 0
	}
	return DefaultWatch
}

// WatchSource fails when the source runs a write after a cutover. It returns nil if there was none until c.WatchEnds or
// an interrupt.
func (y *Syncer) WatchSource(c *Cutover) error {
	ctx := client.WithRetries(context.WithoutCancel(y.s.Ctx), &client.RetryPolicy{})
	look := func() (string, error) { return y.writeSince(ctx, c.pause) }
	if y.watch == watchStream {
		defer c.tails.close()
		look = func() (string, error) { return c.tails.firstWrite(ctx) }
	}
	for told := false; ; netx.Sleep(y.s.Ctx.Done(), syncPollInterval) {
		last := y.s.Ctx.Err() != nil || time.Now().After(c.WatchEnds)
		write, err := look()
		switch {
		case write != "":
			return fmt.Errorf("a client has written to the source since the cutover, and the target lacks that write: "+
				"%s. Find the client with CLIENT LIST, and switch it. Do not sync again with --replace, "+
				"which would delete the target's new writes", write)
		case err != nil && (last || !IsTransient(err)):
			return fmt.Errorf("the cutover has succeeded, but sync cannot tell whether the source has run writes "+
				"since then. Check its clients with CLIENT LIST: %w", err)
		case last:
			return nil
		case err != nil && !told: // The next look will still show a write if the node answers again.
			y.report.Notice(fmt.Sprintf("Cannot watch the source at the moment: %v", err))
		}
		told = err != nil
	}
}

// UnexplainedDeletions reports whether [Syncer.WatchSource] has seen deletions that it could not tell from expiration
// or eviction.
func (c *Cutover) UnexplainedDeletions() bool {
	return slices.ContainsFunc(c.tails, func(t *tail) bool { return t.unjudged })
}

// writeSince names a write that the source has run since the pause began, or returns "".
func (y *Syncer) writeSince(ctx context.Context, p *sourcePause) (write string, err error) {
	sources, unsettled := y.source.primaries(ctx)
	for _, source := range sources {
		if !source.slots.Empty() && !slices.ContainsFunc(p.primaries, source.isProcess) {
			return "", fmt.Errorf("the shard of %s has failed over or restarted", source.addr)
		}
	}
	counts, err := y.countWrites(ctx, primaryAddrs(p.primaries))
	if err != nil {
		return "", err
	}
	if counts == nil || p.counts == nil {
		return "", errors.New("the source no longer reports INFO commandstats")
	}
	return y.writesBetween(p.counts, counts, false), unsettled
}

// isProcess reports whether both describe the same server process, and so the same command statistics. The replication
// ID is the second choice: a primary without replicas takes a new one after repl-backlog-ttl.
func (p primary) isProcess(other primary) bool {
	if p.runID == "" { // The service hides it.
		return p.replID == other.replID && p.addr == other.addr
	}
	return p.runID == other.runID
}
