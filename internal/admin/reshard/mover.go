package reshard

import (
	"fmt"
	"slices"

	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

// Mover migrates slots and keys between the primaries of a view. [Run] uses one for a whole plan, and package fix for
// single slots. It does not call Options.Progress.
type Mover struct {
	Options
	Access *topology.Access
	View   *topology.View
	// Report is told about each batch of keys that has migrated.
	Report func(keys int, doing string)
	// OnBusyKey is called if the target already has a key of the slot. Both nodes have selected the database of the
	// command. If it returns nil, the migration continues. Without OnBusyKey, such a key is an error.
	OnBusyKey func(command Migrate, from, to *topology.Node, slot slots.Slot) error

	movedSlots int
	movedKeys  int
}

// run executes the moves in their order, and stops at the first error.
func (m *Mover) run(moves []Move) error {
	for i := range moves {
		if err := m.migrateSlots(moves[i].Source, moves[i].Target, slices.Collect(moves[i].set.All())); err != nil {
			return err
		}
	}
	return nil
}

// migrateSlots chooses the method, and migrates the slots in groups. It checks for an interrupt before each group.
func (m *Mover) migrateSlots(from, to *topology.Node, list []slots.Slot) error {
	sourceSupports, err := supportsAtomicMigration(from)
	if err != nil {
		return err
	}
	targetSupports, err := supportsAtomicMigration(to)
	if err != nil {
		return err
	}
	bothSupport := sourceSupports && targetSupports
	size, migrate := keyByKeyGroupSize, m.migrateKeyByKey
	switch {
	case bothSupport && !m.KeyByKey:
		size, migrate = atomicGroupSize, m.migrateAtomically
	case bothSupport && slices.ContainsFunc(list, from.HoldsPinned): // Pinned databases cannot migrate key by key.
		pinned := slices.DeleteFunc(slices.Clone(list), func(s slots.Slot) bool { return !from.HoldsPinned(s) })
		m.Note("Migrating %s with pinned databases atomically.", errtext.Count(len(pinned), "slot"))
		if err := m.migrateAtomically(from, to, pinned); err != nil {
			return err
		}
		list = slices.DeleteFunc(list, from.HoldsPinned)
	}
	for group := range slices.Chunk(list, size) {
		if m.Access.Ctx.Err() != nil {
			return fmt.Errorf("interrupted after %s; no slot is left open", errtext.Count(m.movedSlots, "slot"))
		}
		if err := migrate(from, to, group); err != nil {
			return err
		}
	}
	return nil
}

// countKeys records and reports keys that have migrated.
func (m *Mover) countKeys(keys int, doing string) {
	m.movedKeys += keys
	m.Report(keys, doing)
}
