package backup

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

const (
	// stuckLimit is how long the backup goes on without getting another slot.
	stuckLimit = 2 * time.Minute
	// maxFailedRounds bounds the consecutive rounds that end with an error and no slot.
	maxFailedRounds = 5
)

// backupSlots takes snapshots until each slot is complete in one. Without migrations, that takes one round.
func (s *backupRun) backupSlots(first *topology.View, p *meter) error {
	v := first
	release := func() {
		if v != first {
			v.Close()
		}
	}
	defer release()
	advanced, failures := time.Now(), 0
	for {
		before := s.missing
		err := s.round(v, p)
		if s.missing.Empty() {
			return nil
		}
		if s.missing != before {
			advanced, failures = time.Now(), 0
		} else if err != nil {
			failures++
		}
		if s.Ctx.Err() != nil || s.Standalone || failures == maxFailedRounds {
			return cmp.Or(err, s.Ctx.Err())
		}
		if time.Since(advanced) > stuckLimit {
			return fmt.Errorf("the slots %.200s had no stable owner for %v: run the check subcommand", &s.missing, stuckLimit)
		}
		time.Sleep(observeEvery)
		next, lookErr := s.lookAgain(v)
		if lookErr != nil {
			return cmp.Or(err, lookErr)
		}
		// A node that has given its slots away may end its snapshot or leave. Other errors would only repeat.
		changed := Layout(next) != Layout(v)
		release()
		if v = next; err != nil && !changed {
			return err
		}
	}
}

// round asks the owners of the missing slots at once, so that their snapshots are of nearly the same time.
func (s *backupRun) round(v *topology.View, p *meter) error {
	if err := checkPromotion(v, s.missing); err != nil {
		return err
	}
	shards := slices.DeleteFunc(currentPrimaries(v), func(n *topology.Node) bool {
		needed := common(n.Slots, s.missing)
		needed.Subtract(superseded(v, n))
		return needed.Empty()
	})
	files := make([]*File, len(shards))
	err := v.Each(shards, func(n *topology.Node) (err error) {
		i := slices.Index(shards, n)
		job := shardJob{backupRun: s, primary: n, number: s.asked + i + 1, superseded: superseded(v, n), meter: p}
		files[i], err = job.run(v)
		return err
	})
	s.asked += len(shards)
	for _, f := range files {
		if f != nil {
			s.index.Files = append(s.index.Files, *f)
		}
	}
	return err
}

// superseded returns the slots of n that a primary with a later configEpoch claims too.
func superseded(v *topology.View, n *topology.Node) *slots.Set {
	var later slots.Set
	for _, other := range currentPrimaries(v) {
		if other.Epoch > n.Epoch {
			later.Union(&other.Slots)
		}
	}
	return new(common(n.Slots, later))
}

// claim removes those of the slots that are still missing, and returns them. The caller must save or unclaim them.
func (s *backupRun) claim(complete slots.Set) slots.Set {
	s.mu.Lock()
	defer s.mu.Unlock()
	claimed := common(complete, s.missing)
	s.missing.Subtract(&claimed)
	return claimed
}

func (s *backupRun) unclaim(claimed *slots.Set) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.missing.Union(claimed)
}

// lookAgain returns a new view from any node that is still a member.
func (s *backupRun) lookAgain(old *topology.View) (*topology.View, error) {
	for _, n := range old.Alive() {
		v, err := s.Look(n.Addr)
		if err != nil {
			continue
		}
		same := slices.ContainsFunc(v.Alive(), func(m *topology.Node) bool { return m.ID == n.ID })
		if same && Layout(v) != "" {
			return v, nil
		}
		v.Close()
	}
	return nil, errors.New("no node of the cluster answers")
}

// Layout returns a text that changes when a slot gets another owner.
func Layout(v *topology.View) string {
	var text strings.Builder
	for _, n := range v.Primaries() {
		if !n.Slots.Empty() {
			fmt.Fprintln(&text, n.ID, n.Epoch, &n.Slots)
		}
	}
	return text.String()
}
