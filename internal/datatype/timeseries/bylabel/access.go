package bylabel

import (
	"context"
	"fmt"
	"slices"

	"clusternode/internal/access/fanout"
	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/ranges"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/keyspace"
	"clusternode/slots"
)

var errSourceElsewhere = fmt.Errorf("%w: LATEST needs a source key whose slot is migrating", fanout.ErrRetry)

// access locks and looks up the keys of one shard. It implements labels.Locker.
type access struct {
	ctx     context.Context
	request *fanout.Request
	// executor is nil in a transaction or script, which has locked the whole database.
	executor *keyspace.Executor
	held     []slots.Slot
	wasLong  bool // the previous series has pinned the executor
}

func (a *access) Lock(slot slots.Slot) error { return a.lockBoth(slot, slot) }

func (a *access) lockBoth(first, second slots.Slot) error {
	a.held = slices.Compact(append(a.held[:0], min(first, second), max(first, second)))
	x := a.executor
	if err := a.ctx.Err(); err != nil || x == nil {
		return err
	}
	x.Enter()
	if a.wasLong { // let a waiting request for the gate go first
		a.wasLong = false
		x.PinAfterGate(a.ctx.Done())
		x.Unpin()
	}
	if first == second && a.request.Caller.KS.TryLockBriefly(first) || x.LockSlotsUnless(a.held, a.ctx.Done()) {
		return nil
	}
	x.Leave()
	return a.ctx.Err()
}

func (a *access) Unlock() {
	if x := a.executor; x != nil {
		a.request.Caller.KS.UnlockMany(a.held)
		x.Unpin()
		x.Leave()
	}
}

// pin announces long work until Unlock, so that a request for the gate does not stop the event loops meanwhile.
func (a *access) pin() {
	if a.executor != nil {
		a.executor.Pin()
		a.wasLong = true
	}
}

// find returns a series of a locked slot, unless it has expired. It completes k.
func (a *access) find(k *core.Key) (s series.Series, ok bool) {
	x := a.request.Caller
	k.DB, k.Hash = a.request.DB, x.KS.Hash(k.Bytes)
	if k.Part = x.KS.ExistingPart(k.DB, k.Slot); k.Part == nil {
		return s, false
	}
	e := k.Part.Find(k.Hash, k.Bytes)
	v, ok := k.Part.ValueOf(e, series.Type)
	if !ok || e.HasExpire() && e.ExpireAt() < x.Now {
		return s, false
	}
	return series.View(v), true
}

// open locks a series, and for LATEST its source. If the series exists, the caller must call Unlock.
func (a *access) open(k *core.Key, latest bool) (in ranges.Input, exists bool, err error) {
	env := a.request.Caller.Env
	for source := (core.Key{Slot: k.Slot}); ; a.Unlock() {
		if err := a.lockBoth(k.Slot, source.Slot); err != nil {
			return in, false, err
		}
		if in.Series, exists = a.find(k); !exists {
			a.Unlock()
			return in, false, nil
		}
		compacted := false
		if latest {
			source.Bytes, compacted = in.Series.Source()
		}
		if !compacted {
			return in, true, nil
		}
		source.Slot = env.Pinning.Of(k.DB, source.Bytes)
		if env.Cluster != nil && source.Slot != k.Slot { // such a rule has no effect
			return in, true, nil
		}
		if !slices.Contains(a.held, source.Slot) {
			continue
		}
		if s, found := a.find(&source); found {
			in.AddOpenBucket(s, k.Bytes)
		} else if !a.request.HasAllKeys(k.Slot) {
			a.Unlock()
			return in, false, errSourceElsewhere
		}
		return in, true, nil
	}
}
