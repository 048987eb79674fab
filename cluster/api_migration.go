package cluster

import (
	"time"

	"clusternode/slots"
)

// CanGive returns an error if this node cannot migrate the slots to another one.
func (m *Machine) CanGive(now time.Duration, to string, set *slots.Set) error {
	m.at(now)
	return m.migration.canGive(to, set)
}

// Import allows keys of another primary's slots to be imported. Clients do not see them until this node owns the slots.
// The caller deletes older keys of these slots.
func (m *Machine) Import(now time.Duration, from string, set *slots.Set) error {
	m.at(now)
	return m.migration.beginImport(from, set)
}

// CloseImporting undoes SETSLOT IMPORTING for empty slots whose source has chosen an atomic migration.
func (m *Machine) CloseImporting(now time.Duration, from string, empty *slots.Set) {
	m.at(now)
	for s, source := range m.importing {
		if source.id == from && empty.Has(s) && !m.migration.incoming.slots.Has(s) {
			delete(m.importing, s)
			m.slotsChanged(false)
		}
	}
}

// EndImport cancels an import, and has its keys deleted. It does not affect slots that are already claimed: the machine
// decides on those.
func (m *Machine) EndImport(now time.Duration, set *slots.Set) {
	m.at(now)
	m.migration.endImport(set)
}

// Take asks the source to release slots whose keys have all been imported. With regions, call SetData first: the
// standbys must reach that offset.
func (m *Machine) Take(now time.Duration, from string, set *slots.Set) error {
	m.at(now)
	return m.migration.take(from, set)
}

// Offer allows the target to take slots. It must have all their keys, and writes to them must be paused.
func (m *Machine) Offer(now time.Duration, to string, set *slots.Set) error {
	m.at(now)
	return m.migration.offer(to, set)
}

// Retract withdraws an offer. It returns false if the slots are already released. The slot table then shows how the
// migration ends.
func (m *Machine) Retract(now time.Duration) bool {
	m.at(now)
	return m.migration.retract()
}
