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

// checkWatch refuses Options.WatchSource if the source cannot show its writes.
func (y *Syncer) checkWatch(sources, _ []syncNode) error {
	if y.o.WatchSource == 0 {
		return nil
	}
	counts, err := y.countWrites(y.ctx, nodeAddrs(sources))
	if err == nil && counts == nil {
		return errors.New("--watch-source needs INFO commandstats, which the source does not report: omit the option")
	}
	return y.o.ExplainSourceReply(err)
}

// WatchSource fails when the source runs a write after a cutover. It returns nil if there was none until c.WatchEnds or
// an interrupt.
func (y *Syncer) WatchSource(c *Cutover) error {
	ctx := client.WithRetries(context.WithoutCancel(y.s.Ctx), &client.RetryPolicy{})
	for told := false; ; netx.Sleep(y.s.Ctx.Done(), syncPollInterval) {
		last := y.s.Ctx.Err() != nil || time.Now().After(c.WatchEnds)
		write, err := y.writeSince(ctx, c.pause)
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
		case err != nil && !told: // The counters will still show a write if the node answers again.
			y.report.Notice(fmt.Sprintf("Cannot watch the source at the moment: %v", err))
		}
		told = err != nil
	}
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
