package sharing

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sharedstate"
	"clusternode/keyspace"
	"clusternode/resp"
)

const (
	// patience bounds an update until it is committed and applied on this node.
	patience = 5 * time.Second
	// laggards bounds the wait for the other nodes after that.
	laggards = time.Second
	// The cluster is asked at first after minPoll, and less often as time passes.
	minPoll, maxPoll = 500 * time.Microsecond, 20 * time.Millisecond
)

// timeoutError says that the cluster did not answer in time.
type timeoutError struct {
	waitsFor string
	proposed bool
}

func (e *timeoutError) Error() string {
	if e.proposed {
		return "ERR The change " + errtext.MayStillTakeEffect + ": timed out waiting for " + e.waitsFor
	}
	return "ERR Nothing was changed: timed out waiting for " + e.waitsFor
}

// MayWait reports whether a handler that Blocks may wait for the cluster. In a transaction it must not.
func MayWait(x *core.Ctx) bool {
	return x.Locker != keyspace.NoLock && !x.C.Has(core.ClientInExec)
}

// Reply replies OK or the error, which gets the code ERR unless it has that or NOPERM.
func Reply(x *core.Ctx, err error) {
	switch {
	case err == nil:
		x.W.OK()
	case strings.HasPrefix(err.Error(), "ERR "), strings.HasPrefix(err.Error(), "NOPERM "):
		x.W.Error(err.Error())
	default:
		x.W.Error("ERR " + err.Error())
	}
}

// Update changes the shared state for the whole cluster. It calls edit with the latest state, again after each conflict
// with another node's change, and returns edit's error unchanged. On success the result is in effect on this node, and on
// all reachable nodes that applied it within a second. That holds for an empty edit too.
//
// It waits for up to six seconds, so it must not run on an event loop, under the gate or with a slot locked.
func (s *Service) Update(edit func(*sharedstate.State) ([]sharedstate.Change, error)) error {
	return s.update(time.Now().Add(patience), edit)
}

func (s *Service) update(end time.Time, edit func(*sharedstate.State) ([]sharedstate.Change, error)) error {
	version, err := s.commit(end, edit)
	if err != nil {
		return err
	}
	return s.awaitApplied(end, version)
}

// commit returns the version that includes the edit.
func (s *Service) commit(end time.Time, edit func(*sharedstate.State) ([]sharedstate.Change, error)) (version uint64, err error) {
	select {
	case s.updating <- struct{}{}:
		defer func() { <-s.updating }()
	case <-time.After(time.Until(end)):
		return 0, &timeoutError{waitsFor: "earlier changes, which need a majority of the voters"}
	}
	for conflicts := 1; ; conflicts++ {
		base, err := s.read(end)
		if err != nil {
			return 0, err
		}
		changes, err := edit(base.State)
		if err != nil {
			return 0, err
		}
		next, err := base.State.With(changes...)
		if err != nil {
			return 0, fmt.Errorf("ERR Nothing was changed: %w", err)
		}
		if next.Sum() == base.State.Sum() {
			return base.Version, nil
		}
		change := cluster.SharedChange{ID: rand.Uint64(), Base: base, State: next}
		err = s.ask(end, func(m *cluster.Machine, now, _ time.Duration) (err error) {
			version, err = m.ChangeShared(now, change)
			return err
		})
		if late, ok := errors.AsType[*timeoutError](err); ok {
			late.proposed = true
		}
		if !errors.Is(err, cluster.ErrSharedConflict) {
			return version, err
		}
		if time.Now().After(end) || !s.sleep(rand.N(min(time.Duration(conflicts)*time.Millisecond, maxPoll))) {
			return 0, &timeoutError{waitsFor: "the changes of other nodes to end"}
		}
	}
}

// read returns a state that includes every change that was committed before the call.
func (s *Service) read(end time.Time) (shared cluster.Shared, err error) {
	err = s.ask(end, func(m *cluster.Machine, now, since time.Duration) (err error) {
		shared, err = m.ReadShared(now, since)
		return err
	})
	return shared, err
}

// ask repeats f on the machine while it is pending. since is the time of the first call.
func (s *Service) ask(end time.Time, f func(m *cluster.Machine, now, since time.Duration) error) error {
	return s.askEvery(maxPoll, end, f)
}

// askEvery is ask with a bound on the time between two calls.
func (s *Service) askEvery(longest time.Duration, end time.Time, f func(m *cluster.Machine, now, since time.Duration) error) error {
	if s.bus == nil {
		return errtext.Wording(resp.ErrNoCluster)
	}
	began, since, first := time.Now(), time.Duration(0), true
	for {
		var answer error = &cluster.SharedPending{WaitsFor: "the cluster bus, which has stopped"}
		// A node that cannot save nodes.conf still knows what the voters have decided.
		_ = s.bus.Do(func(m *cluster.Machine, now time.Duration) error {
			if first {
				since, first = now, false
			}
			answer = f(m, now, since)
			return nil
		})
		pending, ok := errors.AsType[*cluster.SharedPending](answer)
		if !ok {
			return answer
		}
		if !time.Now().Before(end) || !s.sleep(min(pollDelay(began), longest)) {
			return &timeoutError{waitsFor: pending.WaitsFor}
		}
	}
}

// pause waits before the next look at something that was first looked at when it began. It reports false after the end.
func (s *Service) pause(began, end time.Time) bool {
	return time.Now().Before(end) && s.sleep(pollDelay(began))
}

func pollDelay(began time.Time) time.Duration { return min(max(time.Since(began)/8, minPoll), maxPoll) }

func (s *Service) awaitApplied(end time.Time, version uint64) error {
	if version == 0 {
		return nil
	}
	began := time.Now()
	if soonest := began.Add(laggards); end.Before(soonest) {
		end = soonest
	}
	for !s.applied.Load().includes(version) {
		if !s.pause(began, end) {
			return errtext.Wording("ERR The change " + errtext.WasCommitted + ", but this node has not applied it yet. See CLUSTER SHARED STATUS.")
		}
	}
	_ = s.ask(time.Now().Add(laggards), func(m *cluster.Machine, now, _ time.Duration) error {
		if len(m.SharedLagging(now, version)) > 0 {
			return &cluster.SharedPending{}
		}
		return nil
	}) // a slow node does not undo the change, and reports its own lag
	return nil
}

// version is the one that is in effect. A state that is current may have had an earlier version first.
func (a *applied) version() uint64 {
	if a.Current {
		return a.Version
	}
	return a.StateVersion
}

func (a *applied) includes(version uint64) bool { return a.Confirmed && a.version() >= version }
