package transfer

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"clusternode/cluster"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/replication/replstate"
	"clusternode/slots"
)

// MigrationStep implements clustercmd.SlotMigrator.
func (s *Slots) MigrationStep() (done func()) { return s.awaitTurn() }

// MigrateSlot implements clustercmd.SlotMigrator. The migration continues if the client disconnects. A failed one is
// repeated like a step of the autopilot, because redis-cli gives up after any error.
func (s *Slots) MigrateSlot(slot slots.Slot, target string) error {
	began := time.Now()
	mayRetry := func(delay time.Duration) bool {
		return time.Since(began) < stepPatience && netx.Sleep(s.stopping, delay)
	}
	for delay := firstStepDelay; ; delay *= 2 {
		// A node that has just become a primary needs a moment for its first in-sync set.
		m, err := s.joinOrQueue(slot, target)
		if errors.Is(err, cluster.ErrTargetAsync) && mayRetry(delay) {
			continue
		}
		if err != nil {
			return err
		}
		for !m.Over() {
			if !netx.Sleep(s.stopping, takePoll) {
				return fmt.Errorf("ERR The migration of slot %d was interrupted: %w", slot, errtext.ErrStopping)
			}
		}
		state, why := m.Status()
		advice := "Resolve that, and repeat the command"
		switch {
		case state == moveDone:
			return nil
		case strings.Contains(why, "NOAUTH"), strings.Contains(why, "WRONGPASS"), strings.Contains(why, "NOPERM"):
			advice = "Check masteruser and masterauth on this node, and that user's permissions on the target"
		case state == moveFailed && mayRetry(delay):
			continue
		}
		why = strings.TrimSuffix(why, ".")
		return fmt.Errorf("ERR Slot %d can only migrate atomically, and that failed: %s. %s", slot, why, advice)
	}
}

// joinOrQueue returns the migration of a slot to a target. An interrupted tool may have left one running.
func (s *Slots) joinOrQueue(slot slots.Slot, target string) (*SlotMigration, error) {
	for _, m := range s.slotMoves.all() {
		if m.out && m.target == target && m.slots.Has(slot) && !m.Over() {
			return m, nil
		}
	}
	move := clustercmd.SlotMove{To: target}
	move.Slots.Add(slot)
	moves, err := s.queueMoves([]clustercmd.SlotMove{move}, replstate.RandomID)
	if err != nil {
		return nil, err
	}
	return moves[0], nil
}
