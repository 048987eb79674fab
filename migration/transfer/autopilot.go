package transfer

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/autopilot"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/sys/chans"
	"clusternode/replication/replstate"
)

const (
	stepPoll = 10 * time.Millisecond
	// A migration that fails is tried again until stepPatience has passed since the first attempt: the target may not know
	// yet what the autopilot's leader knew.
	stepPatience   = 5 * time.Second
	firstStepDelay = 50 * time.Millisecond
)

// stepID identifies a step of the autopilot.
type stepID struct{ generation, serial uint64 }

func stepOf(v *cluster.View) stepID {
	return stepID{uint64(v.Voters().Generation), v.Autopilot().Serial}
}

// pilotSteps remembers which step of the autopilot this node has begun.
type pilotSteps struct {
	ready atomic.Bool // Init has run

	mu    sync.Mutex
	begun stepID // guarded by mu
}

// FollowAutopilot starts the migration that the autopilot's current step asks of this node, once. It does not wait.
func (s *Slots) FollowAutopilot(v *cluster.View) {
	a := v.Autopilot()
	if a.Step.Kind != autopilot.Migrate || a.Step.Node != v.MyID() || a.State == "observing" || !s.steps.ready.Load() {
		return
	}
	s.steps.mu.Lock()
	defer s.steps.mu.Unlock()
	id := stepOf(v)
	if id == s.steps.begun {
		return
	}
	s.steps.begun = id
	s.tasks.Go(func() {
		if err := s.runStep(id, &a.Step); err != nil {
			_ = s.node.Do(func(m *cluster.Machine, now time.Duration) error {
				m.StepFailed(now, id.serial, strings.TrimPrefix(err.Error(), "ERR "))
				return nil
			}) // fails when the node ends
		}
	})
}

var errStepCanceled = errors.New("an operator canceled the migration")

// runStep returns nil if the slots have moved, or the step has been replaced.
func (s *Slots) runStep(id stepID, step *autopilot.Step) error {
	if !s.awaitInStep(id, func() bool { return s.mayMigrate(id) }) {
		return nil
	}
	began := time.Now()
	for delay := firstStepDelay; ; delay *= 2 {
		err := s.attemptStep(id, step)
		if err == nil || errors.Is(err, errStepCanceled) || time.Since(began) > stepPatience {
			return err
		}
		again := time.Now().Add(delay)
		if !s.awaitInStep(id, func() bool { return time.Now().After(again) }) {
			return nil
		}
	}
}

func (s *Slots) mayMigrate(id stepID) bool {
	var may atomic.Bool // Do returns early when the node stops
	_ = s.node.Do(func(m *cluster.Machine, now time.Duration) error {
		may.Store(m.MayMigrate(now, id.serial))
		return nil
	})
	return may.Load()
}

// attemptStep migrates those of the step's slots that this node still owns.
func (s *Slots) attemptStep(id stepID, step *autopilot.Step) error {
	move, t := clustercmd.SlotMove{To: step.Target}, s.node.View().Table
	for slot := range step.Slots.All() {
		if t.Owner(slot) == t.Myself() {
			move.Slots.Add(slot)
		}
	}
	if move.Slots.Empty() {
		return nil
	}
	if err := s.copyLibraries(step.Target); err != nil {
		return err
	}
	moves, err := s.queueMoves([]clustercmd.SlotMove{move}, replstate.RandomID)
	if err != nil {
		return err
	}
	m := moves[0]
	if !s.awaitInStep(id, m.Over) {
		m.cancel() // does nothing once the slots are changing owner
		return nil
	}
	switch state, why := m.Status(); state {
	case moveDone:
		return nil
	case moveCancelled:
		return errStepCanceled
	default:
		return errors.New(why)
	}
}

// awaitInStep waits until done. It reports false if the step is replaced or the node stops first.
func (s *Slots) awaitInStep(id stepID, done func() bool) bool {
	for ; stepOf(s.node.View()) == id && !chans.IsClosed(s.stopping); time.Sleep(stepPoll) {
		if done() {
			return true
		}
	}
	return false
}
