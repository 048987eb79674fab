package reshard

import (
	"time"

	"clusternode/internal/admin/topology"
	"clusternode/migration"
	"clusternode/slots"
)

// Options describe how slots migrate.
type Options struct {
	KeyByKey bool          // use MIGRATE even if both nodes support atomic slot migration
	Replace  bool          // overwrite keys that the target already has
	Pipeline int           // keys per MIGRATE
	Timeout  time.Duration // of MIGRATE, and of the wait for a standby region

	// Progress is called when the migration of total keys begins. The engine then calls add for each batch of keys,
	// and finally end.
	Progress func(total int) (add func(keys int, doing string), end func())
	// Note is told why a migration waits, or uses another method than the one requested.
	Note func(format string, args ...any)
}

// Move is the migration of some slots from one primary to another.
type Move struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Slots string `json:"slots"`
	Count int    `json:"slot_count"`
	Keys  int    `json:"keys"` // when the move was planned

	Source, Target *topology.Node `json:"-"`

	set slots.Set
}

// Result has the planned moves, and how many slots and keys have migrated.
type Result struct {
	Moves []Move `json:"moves"`
	Slots int    `json:"slots_moved"`
	Keys  int    `json:"keys_moved"`
}

// Plan checks the target and counts the keys of each move, whose From and To are indexes into nodes. It changes
// nothing. With an error, it returns the moves before the one that failed.
func Plan(nodes []*topology.Node, moves []migration.Move, o Options) ([]Move, error) {
	planned := []Move{}
	for i := range moves {
		from, to, set := nodes[moves[i].From], nodes[moves[i].To], &moves[i].Slots
		if err := to.CheckTarget(o.KeyByKey); err != nil {
			return planned, err
		}
		counts, err := from.KeysBySlot(set)
		if err != nil {
			return planned, err
		}
		move := Move{
			From: from.Addr, To: to.Addr, Slots: set.String(), Count: set.Len(),
			Source: from, Target: to, set: *set,
		}
		for _, keys := range counts {
			move.Keys += keys
		}
		planned = append(planned, move)
	}
	return planned, nil
}

// Run migrates the slots of a plan, and waits until all nodes agree on their owners. The result is also valid with an
// error.
func Run(a *topology.Access, v *topology.View, moves []Move, o Options) (Result, error) {
	total := 0
	for i := range moves {
		total += moves[i].Keys
	}
	report, end := o.Progress(total)
	m := &Mover{Options: o, Access: a, View: v, Report: report}
	err := m.run(moves)
	end()
	if err == nil {
		err = v.Settle(a)
	}
	return Result{Moves: moves, Slots: m.movedSlots, Keys: m.movedKeys}, err
}
