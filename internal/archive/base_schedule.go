package archive

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"clusternode/internal/archive/format"
	"clusternode/internal/snapshot"
)

const (
	// A base is due early when the stream since the last one exceeds both limits. That bounds the time of a restore.
	outgrownFactor = 4
	outgrownBytes  = 1 << 30
	// replicaPolls is how often a primary finds the turn free before it stops waiting for a replica to take the base.
	replicaPolls = 10
	maxBaseRetry = 5 * time.Minute
)

// runBases takes the base snapshots that are due.
func (a *archiver) runBases(ctx context.Context) {
	var freePolls int
	var backoff time.Duration
	for {
		poll := min(a.duration("archive-max-delay"), time.Second)
		select {
		case <-ctx.Done():
			return
		case <-a.chores.base:
		case <-time.After(poll + rand.N(poll) + backoff):
		}
		a.mu.Lock()
		b := a.branch
		a.mu.Unlock()
		if b == nil {
			a.report(basing, nil)
			continue
		}
		attempt, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(b.ctx, cancel)
		err := a.considerBase(attempt, b, &freePolls)
		if attempt.Err() != nil || errors.Is(err, snapshot.ErrCanceled) {
			err = nil
		}
		stop()
		cancel()
		if a.report(basing, err); err == nil {
			backoff = 0
		} else {
			backoff = min(backoff*3/2+poll, maxBaseRetry)
		}
	}
}

func (a *archiver) considerBase(ctx context.Context, b *branch, freePolls *int) error {
	a.mu.Lock()
	last, folder := b.chain.base, b.layout.Folder
	a.mu.Unlock()
	n := a.host.Node()
	if !a.canSnapshot(&n) {
		return nil
	}
	_, outage := a.queue.State()
	// A branch's first base is tried once during an outage, because it may fit into the spool.
	if b.primary && (!last.exists() || last.Keys != digest(a.keys())) && (outage == nil || !b.baseTried) {
		b.baseTried = true
		return a.takeBase(ctx, b)
	}
	if outage != nil {
		return nil
	}
	grown := a.repl.Stream.Offset() - last.Offset
	old := time.Since(time.UnixMilli(last.Time)).Abs() >= a.duration("archive-base-interval")
	if !last.exists() || grown <= 0 || !old && grown < max(outgrownFactor*last.Size, outgrownBytes) {
		*freePolls = 0
		return nil
	}
	t := turn{store: a.store, lineage: folder.Lineage}
	if others, err := t.claims(ctx); err != nil || len(others) > 0 {
		*freePolls = 0
		return err
	}
	if found, err := a.findBase(ctx, b, folder, last); found || err != nil {
		*freePolls = 0
		return err
	}
	if *freePolls++; b.primary && n.Replicas > 0 && *freePolls < replicaPolls {
		return nil
	}
	return t.take(ctx, func() error { return a.takeBase(ctx, b) })
}

// findBase looks for a newer base that another node of the shard has uploaded.
func (a *archiver) findBase(ctx context.Context, b *branch, folder format.Folder, last baseInfo) (found bool, err error) {
	after := format.Name{Folder: folder, Kind: format.BaseManifest, Offset: last.Offset + 1}
	for o, err := range a.store.List(ctx, folder.BasePrefix(), after.String()) {
		if err != nil {
			return false, err
		}
		name, ok := format.ParseName(o.Name)
		if !ok || name.Kind != format.BaseManifest {
			continue
		}
		object, err := a.store.Get(ctx, o.Name, format.MaxManifest)
		if err != nil {
			return false, err
		}
		if base := new(format.Base); format.DecodeManifest(name, object, base) == nil {
			// The other node's clock must not decide when the next one is due.
			a.setBase(b, baseInfo{Offset: name.Offset, Time: time.Now().UnixMilli(), Size: base.Size, Keys: last.Keys})
			found = true
		}
	}
	return found, nil
}

func (a *archiver) setBase(b *branch, base baseInfo) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.branch != b {
		return
	}
	if b.renewing { // this base is older than the request for a new one
		base.Keys = ""
	}
	if b.chain.base = base; b.dirtySince.IsZero() { // the next cut tells the replicas
		b.dirtySince = time.Now()
	}
}
