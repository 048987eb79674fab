package archive

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"clusternode/internal/archive/catalog"
	"clusternode/internal/archive/format"
	"clusternode/internal/archive/spool"
)

// chore is background work whose last error Status reports.
type chore int

const (
	probing chore = iota
	basing
	auditing
	expiring
	saving
	recording
	choreCount
)

var choreNames = [choreCount]string{
	probing:   "cannot write to the store",
	basing:    "the base snapshot failed",
	auditing:  "cannot list the archive",
	expiring:  "cannot apply the retention",
	saving:    "cannot save " + savedName,
	recording: "this replica's data is not archived",
}

// chores connects the archiver with its background goroutines.
type chores struct {
	base, audit, save chan struct{} // ask for that work at once; capacity 1
	errors            [choreCount]atomic.Pointer[string]
	baseQueue         atomic.Pointer[spool.Queue] // of the base in progress
	stopping          atomic.Bool                 // a shutdown has begun
}

func newChores() chores {
	return chores{base: make(chan struct{}, 1), audit: make(chan struct{}, 1), save: make(chan struct{}, 1)}
}

// report records how a chore has ended, and logs the first of a series of errors.
func (a *archiver) report(c chore, err error) {
	if err == nil {
		a.chores.errors[c].Store(nil)
	} else if text := fmt.Sprintf("%s: %v", choreNames[c], err); a.chores.errors[c].Swap(&text) == nil {
		a.log.Warning("Archive: %s", text)
	}
}

func (a *archiver) runSaves(ctx context.Context) {
	var retry <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-a.chores.save:
		case <-retry:
		}
		a.mu.Lock()
		state := saved{identity: a.identity}
		a.mu.Unlock()
		err := state.write(a.dir)
		if a.report(saving, err); err != nil {
			retry = time.After(10 * time.Second)
		}
	}
}

const (
	probeEvery = 10 * time.Minute
	// The time between audits of a branch grows with its age, up to this.
	maxAuditEvery  = time.Hour
	maxExpireEvery = 6 * time.Hour
	// A promoted standalone server waits this long for its old primary to be demoted, before it takes itself for a copy.
	splitBrainWait = 10 * time.Minute
)

// schedule has the last run of each chore.
type schedule [choreCount]struct {
	at       time.Time
	failures int
}

// runUpkeep tests the store on a node that uploads nothing. On a primary, it audits the branch and applies the retention.
func (a *archiver) runUpkeep(ctx context.Context) {
	var last schedule
	for {
		delay := min(a.duration("archive-max-delay"), time.Second)
		select {
		case <-ctx.Done():
			return
		case <-a.chores.audit:
			last[auditing].at = time.Time{}
		case <-time.After(delay):
		}
		run := func(c chore, every time.Duration, f func() error) {
			if n := last[c].failures; n > 0 {
				every = min(every, time.Duration(n)*delay)
			}
			if time.Since(last[c].at) < every {
				return
			}
			err := f()
			if last[c].at = time.Now(); err == nil || ctx.Err() != nil {
				last[c].failures, err = 0, nil
			} else {
				last[c].failures++
				a.counters.Failures.Add(1)
			}
			a.report(c, err)
		}
		a.mu.Lock()
		b := a.branch
		ready := b != nil && b.restorable()
		a.mu.Unlock()
		if b == nil || !b.primary {
			a.report(auditing, nil)
			a.report(expiring, nil)
			run(probing, probeEvery, func() error { return a.probe(ctx) })
			continue
		}
		a.report(probing, nil)
		if _, err := a.queue.State(); err != nil || !ready {
			continue
		}
		age := time.Since(b.began)
		run(auditing, min(age*3/4, maxAuditEvery), func() error { return a.audit(ctx, b) })
		every := min(a.duration("archive-retention")/24, maxExpireEvery)
		if a.repl.Clustered && !a.host.Node().Janitor {
			a.report(expiring, nil)
		} else if age >= min(every, time.Minute) {
			run(expiring, every, func() error { return a.expire(ctx, b) })
		}
	}
}

func (a *archiver) probe(ctx context.Context) error {
	name := "probe-" + randomID()
	err := a.store.Put(ctx, name, []byte("\n"))
	if err == nil {
		_ = a.store.Delete(ctx, name) // the retention reports a store that refuses deletions
	}
	return err
}

func (a *archiver) position(b *branch) (format.Branch, chain) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return b.layout.Branch, *b.chain
}

// audit checks that the store still has what the branch needs, and that no other server writes the same shard.
func (a *archiver) audit(ctx context.Context, b *branch) error {
	header, known := a.position(b)
	result, err := catalog.AuditBranch(ctx, a.store, header, known.uploaded)
	if err != nil {
		return err
	}
	var wait time.Duration
	if header.Standalone && header.Restarted { // Sentinel may be about to demote it
		wait = 3 * idleFactor * a.duration("archive-max-delay")
	} else if header.Standalone {
		wait = splitBrainWait
	}
	wait -= time.Since(b.began)
	copied := result.Copy && wait <= 0
	if result.Copy && !copied {
		time.AfterFunc(wait, func() { notify(a.chores.audit) })
	}
	if copied {
		a.log.Warning("Another server is writing to lineage %s of the archive. This one is a copy of it, and begins a new lineage", header.Lineage)
	}
	if id := a.host.Node().Cluster; copied && short(id) == header.Lineage {
		a.host.ReplaceClusterID(id)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.branch != b:
	case copied && header.Standalone:
		b.restart = format.Moved
	case (!result.Described || !result.Restorable) && b.chain.base == known.base: // a later base lets older objects expire
		a.noteGap(errors.New("objects are missing from the store"))
		b.restart, b.chain.base = format.Stopped, baseInfo{}
	}
	return nil
}

func (a *archiver) expire(ctx context.Context, b *branch) error {
	header, _ := a.position(b)
	deleted, err := catalog.ApplyRetention(ctx, a.store, header, time.Now(), a.duration("archive-retention"))
	if deleted > 0 && err == nil {
		a.log.Verbose("Deleted %d expired objects from the archive", deleted)
	}
	return err
}
